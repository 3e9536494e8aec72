-- pg_dump of a database that release 230a38fc wrote during a small sale. This file never changes.
SET check_function_bodies = false;
CREATE SCHEMA checkout;
CREATE FUNCTION checkout.count_links(text, text, OUT of_mailbox bigint, OUT of_client bigint) RETURNS record
    LANGUAGE plpgsql
    AS $_$
    BEGIN
        PERFORM pg_advisory_xact_lock(hashtextextended('checkout client ' || $2, 0));
        PERFORM pg_advisory_xact_lock(hashtextextended('checkout mailbox ' || $1, 0));
        SELECT count(*) INTO of_mailbox FROM checkout.links WHERE mailbox = $1 AND created_at > now() - interval '1 hour';
        SELECT count(*) INTO of_client FROM checkout.links WHERE client = $2 AND created_at > now() - interval '1 hour';
    END $_$;
CREATE FUNCTION checkout.digest_of(address text) RETURNS bytea
    LANGUAGE sql STABLE
    AS $$
        SELECT sha256(convert_to(id || checkout.mailbox_of(address), 'UTF8')) FROM checkout.installation $$;
CREATE FUNCTION checkout.mailbox_of(address text) RETURNS text
    LANGUAGE sql IMMUTABLE
    AS $$
        SELECT CASE WHEN domain IN ('gmail.com', 'googlemail.com') THEN replace(name, '.', '') || '@gmail.com'
                    ELSE name || '@' || domain END
        FROM substring(address, '^.[^+@]*') AS name, split_part(address, '@', 2) AS domain $$;
CREATE TABLE checkout.actions (
    id text NOT NULL,
    done_at timestamp with time zone DEFAULT now() NOT NULL,
    staff text NOT NULL,
    order_id text,
    description text NOT NULL
);
CREATE TABLE checkout.addresses (
    session_id text,
    user_id text NOT NULL,
    address jsonb NOT NULL,
    id bigint NOT NULL,
    order_id text,
    sale_id text,
    name_key text,
    place_key text
);
ALTER TABLE checkout.addresses ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME checkout.addresses_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);
CREATE TABLE checkout.buyers (
    user_id text NOT NULL,
    email text NOT NULL,
    language text NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    mailbox text,
    first_email text
);
CREATE TABLE checkout.sessions (
    id text NOT NULL,
    order_id text NOT NULL,
    sale_id text NOT NULL,
    user_id text NOT NULL,
    terms jsonb NOT NULL,
    state text DEFAULT 'open'::text NOT NULL,
    payment_intent text,
    manual_refunds bigint DEFAULT 0 NOT NULL,
    as_of timestamp with time zone,
    hold text,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    url text,
    announced text,
    hold_causes text[] DEFAULT '{}'::text[] NOT NULL,
    released_causes text[] DEFAULT '{}'::text[] NOT NULL,
    reported jsonb,
    unmarked_until timestamp with time zone,
    manual_entries jsonb,
    CONSTRAINT sessions_announced_check CHECK ((announced = ANY (ARRAY['completed'::text, 'submitted'::text, 'paid'::text]))),
    CONSTRAINT sessions_state_check CHECK ((state = ANY (ARRAY['open'::text, 'pending'::text, 'ended'::text, 'paid'::text, 'to_return'::text])))
);
CREATE VIEW checkout.deliveries AS
 SELECT a.id,
    s.order_id,
    s.sale_id,
    a.user_id,
    a.address,
    a.place_key
   FROM (checkout.addresses a
     JOIN checkout.sessions s ON ((s.id = a.session_id)))
  WHERE (s.state = 'paid'::text)
UNION ALL
 SELECT addresses.id,
    addresses.order_id,
    addresses.sale_id,
    addresses.user_id,
    addresses.address,
    addresses.place_key
   FROM checkout.addresses
  WHERE (addresses.session_id IS NULL);
CREATE TABLE checkout.erasures (
    digest bytea NOT NULL,
    erased_at timestamp with time zone DEFAULT now() NOT NULL
);
CREATE TABLE checkout.installation (
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    version integer NOT NULL
);
CREATE TABLE checkout.jobs (
    queue text NOT NULL,
    key text NOT NULL,
    data jsonb DEFAULT '{}'::jsonb NOT NULL,
    priority smallint DEFAULT 0 NOT NULL,
    due_at timestamp with time zone DEFAULT now(),
    requests integer DEFAULT 0 NOT NULL,
    failures integer DEFAULT 0 NOT NULL,
    failing_since timestamp with time zone,
    last_error text
);
CREATE TABLE checkout.links (
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    email text NOT NULL,
    sale_id text,
    language text NOT NULL,
    mailbox text,
    client text,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    expires_at timestamp with time zone NOT NULL,
    used boolean DEFAULT false NOT NULL
);
CREATE TABLE checkout.parcels (
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    order_id text NOT NULL,
    user_id text,
    tracking text NOT NULL,
    carrier text NOT NULL
);
CREATE TABLE checkout.shipments (
    order_id text NOT NULL,
    shipped_at timestamp with time zone DEFAULT now() NOT NULL
);
CREATE TABLE checkout.waits (
    order_id text NOT NULL,
    sale_id text NOT NULL,
    user_id text NOT NULL,
    state text NOT NULL,
    number integer NOT NULL,
    since timestamp with time zone NOT NULL,
    pay_by timestamp with time zone NOT NULL,
    credited boolean NOT NULL,
    CONSTRAINT waits_state_check CHECK ((state = ANY (ARRAY['waiting'::text, 'refused'::text, 'ended'::text])))
);
INSERT INTO checkout.actions VALUES
	('55f8f5f0-6767-4dfa-9eed-200cea60cdf0', '2026-12-30 18:33:06.359212+00', 'help@shop.example', '0000000700003', 'Corrected: Name; Address; City'),
	('18193098a0ee4df4ce4bac6ef6e836c2', '2026-12-30 18:33:06.647685+00', 'help@shop.example', '0000000700003', 'Recorded a refund of 120.00 EUR, 1 × earlier-42, restocked'),
	('da711654-eca4-4fb2-b1ba-433405a08178', '2026-12-30 18:33:07.001632+00', 'lager@shop.example', '00000005M0001', 'Marked 00000005M0001 as shipped'),
	('59181e83-4e13-46f1-a2b7-fc6b2959a446', '2026-12-30 18:33:07.922707+00', 'lager@shop.example', '00000008W0002', 'Marked 00000008W0002 as shipped');
INSERT INTO checkout.addresses OVERRIDING SYSTEM VALUE VALUES
	('cs_live_7db21e42287bc92eea152317', 'buyer-1919740dd938d55a2e76d109', '{"city": "Köln", "name": "Erika Mustermann", "line1": "Heidestraße 17", "line2": null, "state": null, "country": "DE", "delivery": null, "postal_code": "51147"}', 1, NULL, NULL, 'erika mustermann', 'jm-M03qw-cMD6_tcicHY4f'),
	('cs_live_6151072cc7c5f5fdfcf38b25', 'buyer-73b2fd458c699374744b021d', '{"city": "Köln", "name": "Erika Mustermann", "line1": "Heidestraße 17", "line2": null, "state": null, "country": "DE", "delivery": null, "postal_code": "51147"}', 5, NULL, NULL, 'erika mustermann', 'jm-M03qw-cMD6_tcicHY4f'),
	('cs_live_b6ee92c0aafc544d6a618d2f', 'buyer-f0996b4d75b950fce1e8e06a', '{"city": "Köln", "name": "Erika Mustermann", "line1": "Heidestraße 17", "line2": null, "state": null, "country": "DE", "delivery": null, "postal_code": "51147"}', 9, NULL, NULL, 'erika mustermann', 'jm-M03qw-cMD6_tcicHY4f'),
	('cs_live_f9e55dbc397acbd2dffdfeac', 'buyer-fe061706421fee9410b584d1', '{"city": "Ulm", "name": "Rex O''Neill", "line1": "Ring 2", "line2": null, "state": null, "country": "DE", "delivery": null, "postal_code": "51147"}', 3, NULL, NULL, 'rex oneill', 'INjcS4hPX8fhXjsydTr6_z');
INSERT INTO checkout.buyers VALUES
	('buyer-1919740dd938d55a2e76d109', 'ada@mail.example', 'en', '2026-12-30 18:32:55.704134+00', 'ada@mail.example', NULL),
	('buyer-73b2fd458c699374744b021d', 'lin@mail.example', 'zh', '2026-12-30 18:33:00.876392+00', 'lin@mail.example', NULL),
	('buyer-f0996b4d75b950fce1e8e06a', 'kim@mail.example', 'en', '2026-12-30 18:33:04.025847+00', 'kim@mail.example', NULL),
	('buyer-fe061706421fee9410b584d1', 'rex+2@mail.example', 'en', '2026-12-30 18:32:58.881606+00', 'rex@mail.example', 'rex+1@mail.example'),
	('buyer-454567092cea41233f03eba2', 'help@shop.example', 'en', '2026-12-30 18:33:06.01513+00', 'help@shop.example', NULL),
	('buyer-5f38e108fcee4c3cecd0788e', 'lager@shop.example', 'en', '2026-12-30 18:33:06.101342+00', 'lager@shop.example', NULL),
	('buyer-addad3979627dd3baf6efd45', 'open@mail.example', 'en', '2026-12-30 18:33:16.016985+00', 'open@mail.example', NULL),
	('buyer-5f5d16a2ce0a417a0e3f9ac4', 'waits@mail.example', 'en', '2026-12-30 18:33:16.511203+00', 'waits@mail.example', NULL);
INSERT INTO checkout.erasures VALUES
	('\xbb421f0042ec9a877a283a808a10a6fdfad35d3e2397fc8739464f8d961d25f7', '2026-12-30 18:33:15.7352+00');
INSERT INTO checkout.installation VALUES
	('d4a5ebfd-b4ce-41ad-a899-0ee8f2934fdf', 7);
INSERT INTO checkout.jobs VALUES
	('catch-up', '2026-11-30T00:00:00.000Z', '{"scanned_at": "2026-12-30T18:32:53.766Z"}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 25f45f9e-f140-4725-b802-75166c2d7814', '{"kind": "sign-in", "link": "25f45f9e-f140-4725-b802-75166c2d7814"}', 1, NULL, 0, 0, NULL, NULL),
	('session', '00000005M0001', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '00000005M0001', '{}', 0, '2026-12-30 18:46:26.318457+00', 1, 0, NULL, NULL),
	('payment', 'cs_live_7db21e42287bc92eea152317', '{}', 0, '2026-12-30 19:32:57.526347+00', 2, 0, NULL, NULL),
	('mail', 'receipt 00000005M0001 buyer-1919740dd938d55a2e76d109', '{"kind": "receipt", "sale": "earlier", "user": "buyer-1919740dd938d55a2e76d109", "order": "00000005M0001"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in c0e7fd62-28c4-4a94-be6d-4d5e4fb708b2', '{"kind": "sign-in", "link": "c0e7fd62-28c4-4a94-be6d-4d5e4fb708b2"}', 1, NULL, 0, 0, NULL, NULL),
	('session', '0000000700003', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '0000000700003', '{}', 0, '2026-12-30 18:46:29.116941+00', 1, 0, NULL, NULL),
	('mail', 'receipt 0000000700003 buyer-fe061706421fee9410b584d1', '{"kind": "receipt", "sale": "earlier", "user": "buyer-fe061706421fee9410b584d1", "order": "0000000700003"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in ed0afdc7-d83e-4592-a8d2-f843b292550d', '{"kind": "sign-in", "link": "ed0afdc7-d83e-4592-a8d2-f843b292550d"}', 1, NULL, 0, 0, NULL, NULL),
	('session', '0000000800001', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '0000000800001', '{}', 0, '2026-12-30 18:46:31.041019+00', 1, 0, NULL, NULL),
	('mail', 'receipt 0000000800001 buyer-73b2fd458c699374744b021d', '{"kind": "receipt", "sale": "earlier", "user": "buyer-73b2fd458c699374744b021d", "order": "0000000800001"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 70750627-f0fc-4e11-890c-e538f091fe37', '{"kind": "sign-in", "link": "70750627-f0fc-4e11-890c-e538f091fe37"}', 1, NULL, 0, 0, NULL, NULL),
	('session', '00000008W0002', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '00000008W0002', '{}', 0, '2026-12-30 18:46:32.458217+00', 1, 0, NULL, NULL),
	('payment', 'cs_live_4d3562051e8d7d7ba9f7b3c0', '{}', 0, '2026-12-30 19:33:03.298234+00', 2, 0, NULL, NULL),
	('mail', 'receipt 00000008W0002 buyer-3ceaa0f6ea6a79bb26988ef9', '{"kind": "receipt", "sale": "earlier", "user": "buyer-3ceaa0f6ea6a79bb26988ef9", "order": "00000008W0002"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 928a23d7-e28b-41f1-90cb-a61a37d5dd4a', '{"kind": "sign-in", "link": "928a23d7-e28b-41f1-90cb-a61a37d5dd4a"}', 1, NULL, 0, 0, NULL, NULL),
	('session', '0000000A40003', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '0000000A40003', '{}', 0, NULL, 2, 0, NULL, NULL),
	('mail', 'receipt 0000000A40003 buyer-f0996b4d75b950fce1e8e06a', '{"kind": "receipt", "sale": "earlier", "user": "buyer-f0996b4d75b950fce1e8e06a", "order": "0000000A40003"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 28237acd-d9aa-43c3-a581-e696d9c50739', '{"kind": "sign-in", "link": "28237acd-d9aa-43c3-a581-e696d9c50739"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 3afdda1c-e5e2-4099-a95e-b8dd67b885c6', '{"kind": "sign-in", "link": "3afdda1c-e5e2-4099-a95e-b8dd67b885c6"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in e350a84e-e6e8-4cb6-a9bd-cf8372e25316', '{"kind": "sign-in", "link": "e350a84e-e6e8-4cb6-a9bd-cf8372e25316"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'shipped 00000005M0001 f1757876-c0c7-4603-9a30-398f2258d8f7', '{"kind": "shipped", "sale": "earlier", "user": "buyer-1919740dd938d55a2e76d109", "order": "00000005M0001", "parcel": "f1757876-c0c7-4603-9a30-398f2258d8f7"}', 3, NULL, 0, 0, NULL, NULL),
	('mail', 'refunded re_f7ffd7a8ad9fc91f13ca11e9', '{"kind": "refunded", "sale": "earlier", "user": "buyer-fe061706421fee9410b584d1", "order": "0000000700003", "amount": 12000, "refund": "re_f7ffd7a8ad9fc91f13ca11e9", "accepted": true}', 2, NULL, 0, 0, NULL, NULL),
	('payment', 'cs_live_f9e55dbc397acbd2dffdfeac', '{}', 0, '2026-12-30 19:33:07.717855+00', 5, 0, NULL, NULL),
	('mail', 'shipped 00000008W0002 37230e2b-16a2-43ff-b77b-24c7a6217733', '{"kind": "shipped", "sale": "earlier", "user": "buyer-3ceaa0f6ea6a79bb26988ef9", "order": "00000008W0002", "parcel": "37230e2b-16a2-43ff-b77b-24c7a6217733"}', 3, NULL, 0, 0, NULL, NULL),
	('mail', 'refunded re_4029885733b2f9fba99f663e', '{"kind": "refunded", "sale": "earlier", "user": "buyer-73b2fd458c699374744b021d", "order": "0000000800001", "amount": 2000, "refund": "re_4029885733b2f9fba99f663e", "accepted": true}', 2, NULL, 0, 0, NULL, NULL),
	('payment', 'cs_live_b6ee92c0aafc544d6a618d2f', '{}', 0, '2026-12-30 19:33:09.87149+00', 10, 0, NULL, NULL),
	('payment', 'cs_live_6151072cc7c5f5fdfcf38b25', '{}', 0, '2026-12-30 19:33:08.813408+00', 5, 0, NULL, NULL),
	('mail', 'refunded re_5ea65604a65db0af89f94943', '{"kind": "refunded", "sale": "earlier", "user": "buyer-f0996b4d75b950fce1e8e06a", "order": "0000000A40003", "amount": 12000, "refund": "re_5ea65604a65db0af89f94943", "accepted": true}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in d1a1b41a-248e-4d75-b796-9b0a910e436f', '{"kind": "sign-in", "link": "d1a1b41a-248e-4d75-b796-9b0a910e436f"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'staff pi_0ccd1fa99f5340e4d9001ca6 failed 12000 12000', '{"kind": "staff", "advice": "A refund has failed at Stripe, so the buyer does not have the money. The service makes no further refunds of this payment. Pay the buyer by other means. If holdfast does not show the refund, record it with the reason \"manual\", or with `holdfastctl payment returned` if the payment is on the list of payments to refund. The amount is the total for this payment. Subtract what you have paid after earlier mails about it. If you have tried a refund again and it has failed again, subtract that attempt too.", "payment": {"id": "pi_0ccd1fa99f5340e4d9001ca6", "sale": "earlier", "order": "0000000A40003", "amount": 12000}, "occasion": "pi_0ccd1fa99f5340e4d9001ca6 failed 12000 12000"}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '0000000F00002', '{}', 0, '2026-12-30 18:47:46.031398+00', 0, 0, NULL, NULL),
	('payment', 'cs_live_8be77c55abab0f57891faea0', '{}', 0, '2026-12-30 18:48:16.210777+00', 0, 0, NULL, NULL),
	('session', '0000000F00002', '{}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in c79888cd-44f6-4004-8831-1fba87610059', '{"kind": "sign-in", "link": "c79888cd-44f6-4004-8831-1fba87610059"}', 1, NULL, 0, 0, NULL, NULL),
	('session', '0000000FG0002', '{}', 0, '2026-12-30 18:33:16.658472+00', 0, 0, NULL, NULL),
	('deadline', '0000000FG0002', '{}', 0, '2026-12-30 18:47:46.550472+00', 0, 0, NULL, NULL);
INSERT INTO checkout.links VALUES
	('25f45f9e-f140-4725-b802-75166c2d7814', 'ada@mail.example', 'earlier', 'en', 'ada@mail.example', '127.0.0.1', '2026-12-30 18:32:54.640248+00', '2026-12-30 19:32:54.640248+00', true),
	('c0e7fd62-28c4-4a94-be6d-4d5e4fb708b2', 'rex+1@mail.example', 'earlier', 'de', 'rex+@mail.example', '127.0.0.1', '2026-12-30 18:32:58.36076+00', '2026-12-30 19:32:58.36076+00', true),
	('ed0afdc7-d83e-4592-a8d2-f843b292550d', 'lin@mail.example', 'earlier', 'zh', 'lin@mail.example', '127.0.0.1', '2026-12-30 18:33:00.695221+00', '2026-12-30 19:33:00.695221+00', true),
	('928a23d7-e28b-41f1-90cb-a61a37d5dd4a', 'kim@mail.example', 'earlier', 'en', 'kim@mail.example', '127.0.0.1', '2026-12-30 18:33:03.852743+00', '2026-12-30 19:33:03.852743+00', true),
	('28237acd-d9aa-43c3-a581-e696d9c50739', 'rex+2@mail.example', 'earlier', 'en', 'rex+@mail.example', '127.0.0.1', '2026-12-30 18:33:05.758191+00', '2026-12-30 19:33:05.758191+00', true),
	('3afdda1c-e5e2-4099-a95e-b8dd67b885c6', 'help@shop.example', NULL, 'en', 'staff help@shop.example', '127.0.0.1', '2026-12-30 18:33:05.917016+00', '2026-12-30 19:33:06.108482+00', true),
	('e350a84e-e6e8-4cb6-a9bd-cf8372e25316', 'lager@shop.example', NULL, 'en', 'staff lager@shop.example', '127.0.0.1', '2026-12-30 18:33:06.029637+00', '2026-12-30 19:33:06.388579+00', true),
	('d1a1b41a-248e-4d75-b796-9b0a910e436f', 'open@mail.example', 'earlier', 'en', 'open@mail.example', '127.0.0.1', '2026-12-30 18:33:15.926301+00', '2026-12-30 19:33:15.926301+00', true),
	('c79888cd-44f6-4004-8831-1fba87610059', 'waits@mail.example', 'earlier', 'en', 'waits@mail.example', '127.0.0.1', '2026-12-30 18:33:16.376126+00', '2026-12-30 19:33:16.53783+00', true);
INSERT INTO checkout.parcels VALUES
	('f1757876-c0c7-4603-9a30-398f2258d8f7', '00000005M0001', 'buyer-1919740dd938d55a2e76d109', '1Z999AA1', '');
INSERT INTO checkout.sessions VALUES
	('cs_live_7db21e42287bc92eea152317', '00000005M0001', 'earlier', 'buyer-1919740dd938d55a2e76d109', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "version": 1, "taxAdded": false}', 'paid', 'pi_6b5123245aa85fdb7716c44a', 0, NULL, NULL, '2026-12-30 18:32:56.388486+00', 'http://127.0.0.1:44645/c/pay/cs_live_7db21e42287bc92eea152317', 'paid', '{}', '{}', NULL, NULL, NULL),
	('cs_live_6151072cc7c5f5fdfcf38b25', '0000000800001', 'earlier', 'buyer-73b2fd458c699374744b021d', '{"amount": 12000, "extras": [], "labels": {"tax": "税费", "delivery": "运费", "discount": "折扣"}, "version": 1, "taxAdded": false}', 'paid', 'pi_221f705260ba65f9dce610c9', 0, '2026-12-30 18:33:08.632503+00', 'partly refunded at Stripe', '2026-12-30 18:33:01.074648+00', 'http://127.0.0.1:44645/c/pay/cs_live_6151072cc7c5f5fdfcf38b25', 'paid', '{"re_4029885733b2f9fba99f663e partly refunded at Stripe"}', '{}', '{"total": 2000, "reason": "refund", "disputed": 0, "refundIds": ["re_4029885733b2f9fba99f663e"], "checkpoint": {"offset": 2000, "unsubtracted": 0}}', NULL, '{"ids": [], "amount": 0}'),
	('cs_live_4d3562051e8d7d7ba9f7b3c0', '00000008W0002', 'earlier', 'buyer-3ceaa0f6ea6a79bb26988ef9', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "version": 1, "taxAdded": false}', 'paid', 'pi_be3ab46d858e9ffe4ae3752e', 0, NULL, NULL, '2026-12-30 18:33:02.486851+00', 'http://127.0.0.1:44645/c/pay/cs_live_4d3562051e8d7d7ba9f7b3c0', 'paid', '{}', '{}', NULL, NULL, NULL),
	('cs_live_b6ee92c0aafc544d6a618d2f', '0000000A40003', 'earlier', 'buyer-f0996b4d75b950fce1e8e06a', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "version": 1, "taxAdded": false}', 'paid', 'pi_0ccd1fa99f5340e4d9001ca6', 0, '2026-12-30 18:33:09.789752+00', 'a refund has failed', '2026-12-30 18:33:04.316898+00', 'http://127.0.0.1:44645/c/pay/cs_live_b6ee92c0aafc544d6a618d2f', 'paid', '{"re_5ea65604a65db0af89f94943 a refund has failed"}', '{}', '{"total": 0, "reason": "refund", "disputed": 0, "refundIds": ["re_5ea65604a65db0af89f94943"], "checkpoint": {"offset": -12000, "unsubtracted": 0}}', NULL, '{"ids": [], "amount": 0}'),
	('cs_live_8be77c55abab0f57891faea0', '0000000F00002', 'earlier', 'buyer-addad3979627dd3baf6efd45', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "version": 1, "taxAdded": false}', 'open', NULL, 0, NULL, NULL, '2026-12-30 18:33:16.247228+00', 'http://127.0.0.1:44645/c/pay/cs_live_8be77c55abab0f57891faea0', NULL, '{}', '{}', NULL, NULL, NULL),
	('cs_live_f9e55dbc397acbd2dffdfeac', '0000000700003', 'earlier', 'buyer-fe061706421fee9410b584d1', '{"amount": 24000, "extras": [], "labels": {"tax": "Steuer", "delivery": "Versand", "discount": "Rabatt"}, "version": 1, "taxAdded": false}', 'paid', 'pi_dc975afc1033b665adcdfb2a', 0, '2026-12-30 18:33:07.490762+00', NULL, '2026-12-30 18:32:59.187702+00', 'http://127.0.0.1:44645/c/pay/cs_live_f9e55dbc397acbd2dffdfeac', 'paid', '{}', '{}', '{"total": 12000, "reason": "refund", "disputed": 0, "refundIds": ["re_f7ffd7a8ad9fc91f13ca11e9"], "checkpoint": {"offset": 0, "unsubtracted": 0}}', NULL, '{"ids": [], "amount": 0}');
INSERT INTO checkout.shipments VALUES
	('00000005M0001', '2026-12-30 18:33:07.001632+00'),
	('00000008W0002', '2026-12-30 18:33:07.922707+00');
INSERT INTO checkout.waits VALUES
	('00000005M0001', 'earlier', 'buyer-1919740dd938d55a2e76d109', 'ended', 1, '2026-12-30 18:32:55.893+00', '2026-12-30 18:47:55.815+00', true),
	('0000000700003', 'earlier', 'buyer-fe061706421fee9410b584d1', 'ended', 1, '2026-12-30 18:32:59.024+00', '2026-12-30 18:47:58.948+00', true),
	('0000000800001', 'earlier', 'buyer-73b2fd458c699374744b021d', 'ended', 1, '2026-12-30 18:33:00.943+00', '2026-12-30 18:48:00.903+00', true),
	('0000000A40003', 'earlier', 'buyer-f0996b4d75b950fce1e8e06a', 'ended', 1, '2026-12-30 18:33:04.115+00', '2026-12-30 18:48:04.093+00', true),
	('0000000F00002', 'earlier', 'buyer-addad3979627dd3baf6efd45', 'ended', 1, '2026-12-30 18:33:16.103+00', '2026-12-30 18:48:16.049+00', true),
	('0000000FG0002', 'earlier', 'buyer-5f5d16a2ce0a417a0e3f9ac4', 'waiting', 1, '2026-12-30 18:33:16.603+00', '2026-12-30 18:48:16.565+00', true);
SELECT pg_catalog.setval('checkout.addresses_id_seq', 19, true);
ALTER TABLE ONLY checkout.actions
    ADD CONSTRAINT actions_pkey PRIMARY KEY (id);
ALTER TABLE ONLY checkout.addresses
    ADD CONSTRAINT addresses_pkey PRIMARY KEY (id);
ALTER TABLE ONLY checkout.addresses
    ADD CONSTRAINT addresses_session_id_key UNIQUE (session_id);
ALTER TABLE ONLY checkout.buyers
    ADD CONSTRAINT buyers_email_key UNIQUE (email);
ALTER TABLE ONLY checkout.buyers
    ADD CONSTRAINT buyers_mailbox_key UNIQUE (mailbox);
ALTER TABLE ONLY checkout.buyers
    ADD CONSTRAINT buyers_pkey PRIMARY KEY (user_id);
ALTER TABLE ONLY checkout.erasures
    ADD CONSTRAINT erasures_pkey PRIMARY KEY (digest);
ALTER TABLE ONLY checkout.jobs
    ADD CONSTRAINT jobs_pkey PRIMARY KEY (queue, key);
ALTER TABLE ONLY checkout.links
    ADD CONSTRAINT links_pkey PRIMARY KEY (id);
ALTER TABLE ONLY checkout.parcels
    ADD CONSTRAINT parcels_order_id_tracking_key UNIQUE (order_id, tracking);
ALTER TABLE ONLY checkout.parcels
    ADD CONSTRAINT parcels_pkey PRIMARY KEY (id);
ALTER TABLE ONLY checkout.sessions
    ADD CONSTRAINT sessions_payment_intent_key UNIQUE (payment_intent);
ALTER TABLE ONLY checkout.sessions
    ADD CONSTRAINT sessions_pkey PRIMARY KEY (id);
ALTER TABLE ONLY checkout.shipments
    ADD CONSTRAINT shipments_pkey PRIMARY KEY (order_id);
ALTER TABLE ONLY checkout.waits
    ADD CONSTRAINT waits_pkey PRIMARY KEY (order_id);
CREATE INDEX actions_order_id_idx ON checkout.actions USING btree (order_id);
CREATE UNIQUE INDEX addresses_order_id_user_id_idx ON checkout.addresses USING btree (order_id, user_id) WHERE (session_id IS NULL);
CREATE INDEX addresses_place_key_idx ON checkout.addresses USING btree (place_key);
CREATE INDEX addresses_user_id_idx ON checkout.addresses USING btree (user_id);
CREATE INDEX jobs_queue_priority_expr_due_at_idx ON checkout.jobs USING btree (queue, priority, ((failures <> 1)), due_at) WHERE (due_at IS NOT NULL);
CREATE INDEX links_client_created_at_idx ON checkout.links USING btree (client, created_at);
CREATE INDEX links_mailbox_created_at_idx ON checkout.links USING btree (mailbox, created_at);
CREATE INDEX parcels_user_id_idx ON checkout.parcels USING btree (user_id);
CREATE INDEX sessions_order_id_idx ON checkout.sessions USING btree (order_id);
CREATE INDEX sessions_sale_id_idx ON checkout.sessions USING btree (sale_id);
CREATE INDEX sessions_user_id_idx ON checkout.sessions USING btree (user_id);
CREATE INDEX waits_since_idx ON checkout.waits USING btree (since) WHERE (state = 'waiting'::text);
CREATE INDEX waits_user_id_idx ON checkout.waits USING btree (user_id);
ALTER TABLE ONLY checkout.addresses
    ADD CONSTRAINT addresses_session_id_fkey FOREIGN KEY (session_id) REFERENCES checkout.sessions(id);
ALTER TABLE ONLY checkout.addresses
    ADD CONSTRAINT addresses_user_id_fkey FOREIGN KEY (user_id) REFERENCES checkout.buyers(user_id) ON DELETE CASCADE;
ALTER TABLE ONLY checkout.parcels
    ADD CONSTRAINT parcels_user_id_fkey FOREIGN KEY (user_id) REFERENCES checkout.buyers(user_id) ON DELETE CASCADE;
ALTER TABLE ONLY checkout.waits
    ADD CONSTRAINT waits_user_id_fkey FOREIGN KEY (user_id) REFERENCES checkout.buyers(user_id) ON DELETE CASCADE;

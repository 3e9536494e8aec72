-- pg_dump of a database that release 0.5.0 wrote during a small sale. This file never changes.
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
    description text NOT NULL,
    sale_id text,
    confirmed boolean DEFAULT true NOT NULL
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
CREATE TABLE checkout.call_offs (
    sale_id text NOT NULL,
    message text NOT NULL,
    includes_shipped boolean NOT NULL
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
    owed bigint DEFAULT 0 NOT NULL,
    delayed bigint DEFAULT 0 NOT NULL,
    obstacle text,
    call_off_entry text,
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
    used boolean DEFAULT false NOT NULL,
    signed_in_at timestamp with time zone
);
CREATE TABLE checkout.member_grants (
    list integer NOT NULL,
    user_id text NOT NULL,
    revoked boolean DEFAULT false NOT NULL
);
CREATE TABLE checkout.member_lists (
    id integer NOT NULL,
    sale_id text NOT NULL,
    changed_at timestamp with time zone DEFAULT now() NOT NULL
);
ALTER TABLE checkout.member_lists ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME checkout.member_lists_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);
CREATE TABLE checkout.members (
    mailbox text NOT NULL COLLATE pg_catalog."C",
    lists integer[] NOT NULL
);
CREATE TABLE checkout.parcels (
    id uuid DEFAULT gen_random_uuid() NOT NULL,
    order_id text NOT NULL,
    user_id text,
    tracking text NOT NULL,
    carrier text NOT NULL
);
CREATE TABLE checkout.pictures (
    name text NOT NULL,
    content bytea NOT NULL
);
CREATE TABLE checkout.refunds (
    session_id text NOT NULL,
    id text NOT NULL,
    "position" integer NOT NULL,
    state text NOT NULL,
    amount bigint NOT NULL,
    owed bigint NOT NULL,
    CONSTRAINT refunds_check CHECK (((owed >= 0) AND (owed <= amount)))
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
	('b01c2f58-4c7a-460d-bbc6-6eb38827e989', '2026-12-31 23:21:36.920258+00', 'lager@shop.example', '0000000480000', 'Marked 0000000480000 as shipped', NULL, true),
	('4af42a42-7d6f-4128-83a4-41ff0247b308', '2026-12-31 23:21:38.30992+00', 'help@shop.example', '00000005C0103', 'Corrected: Name; Address; City', NULL, true),
	('8aaf471b945d0f7ffdb8e8344a333791', '2026-12-31 23:21:38.486257+00', 'help@shop.example', '00000005C0103', 'Recorded a refund of 30.00 EUR', NULL, true),
	('fb2c6d3d-1725-4e81-948c-e6d2999c9c4f', '2026-12-31 23:21:42.602408+00', 'lager@shop.example', '0000000880001', 'Marked 0000000880001 as shipped', NULL, true),
	('b77f5a4f95ad169d8c7338c7e0c2f6f9', '2026-12-31 23:21:48.709089+00', 'owner@shop.example', NULL, 'Created the draft
S: 10 at 129.00 EUR', 'runner-d820ea', true),
	('0e39720ef5d9ce0a2c1e2f53b4db5e8b', '2026-12-31 23:21:50.669421+00', 'owner@shop.example', NULL, 'Changed the members'' list: 3 added, 0 removed', 'earlier-club', true),
	('81427cd68532f8044420a68d64100a90', '2026-12-31 23:21:52.499632+00', 'owner@shop.example', NULL, 'Changed the members'' list: 0 added, 1 removed', 'earlier-club', true),
	('9fa59934c7e6e3d15bbbbfd276a5efe3', '2026-12-31 23:21:52.966638+00', 'owner@shop.example', NULL, 'Called the drop off
Refunds of shipped orders were not requested.', 'earlier-club', true);
INSERT INTO checkout.addresses OVERRIDING SYSTEM VALUE VALUES
	('cs_live_203bc1eaa14b908c73995d47', 'buyer-aae568814827f503b3bafe11', '{"city": "Köln", "name": "Erika Mustermann", "line1": "Heidestraße 17", "line2": null, "state": null, "country": "DE", "delivery": null, "postal_code": "51147"}', 1, NULL, NULL, 'erika mustermann', 'jm-M03qw-cMD6_tcicHY4f'),
	('cs_live_ba9fe96198ad9950d373fc12', 'buyer-4cd684df0399d8c8a0f5c5cb', '{"city": "Ulm", "name": "Rex O''Neill", "line1": "Ring 2", "line2": null, "state": null, "country": "DE", "delivery": null, "postal_code": "51147"}', 6, NULL, NULL, 'rex oneill', 'INjcS4hPX8fhXjsydTr6_z'),
	('cs_live_06bc5779451a2b41ba96795c', 'buyer-8be9809e95743265c925e576', '{"city": "Köln", "name": "Erika Mustermann", "line1": "Heidestraße 17", "line2": null, "state": null, "country": "DE", "delivery": null, "postal_code": "51147"}', 12, NULL, NULL, 'erika mustermann', 'jm-M03qw-cMD6_tcicHY4f'),
	('cs_live_25342e3c51dcbbec04a43b97', 'buyer-5cef3e89a759a87e8dde459e', '{"city": "Köln", "name": "Erika Mustermann", "line1": "Heidestraße 17", "line2": null, "state": null, "country": "DE", "delivery": null, "postal_code": "51147"}', 19, NULL, NULL, 'erika mustermann', 'jm-M03qw-cMD6_tcicHY4f');
INSERT INTO checkout.buyers VALUES
	('buyer-c15433fcb80306a673d98017', 'owner@shop.example', 'en', '2026-12-31 23:21:35.119178+00', 'owner@shop.example', NULL),
	('buyer-4dba713f14d025f66a6d0461', 'help@shop.example', 'en', '2026-12-31 23:21:35.220508+00', 'help@shop.example', NULL),
	('buyer-23354509e2ac756fc931d7a0', 'lager@shop.example', 'en', '2026-12-31 23:21:35.291435+00', 'lager@shop.example', NULL),
	('buyer-aae568814827f503b3bafe11', 'ada@mail.example', 'en', '2026-12-31 23:21:35.568402+00', 'ada@mail.example', NULL),
	('buyer-4cd684df0399d8c8a0f5c5cb', 'rex+2@mail.example', 'en', '2026-12-31 23:21:37.288485+00', 'rex@mail.example', 'rex+1@mail.example'),
	('buyer-2da2fcf1cb2353d6e91e8b84', 'joe@mail.example', 'en', '2026-12-31 23:21:48.181716+00', 'joe@mail.example', NULL),
	('buyer-8be9809e95743265c925e576', 'lin@mail.example', 'zh', '2026-12-31 23:21:39.68917+00', 'lin@mail.example', NULL),
	('buyer-5cef3e89a759a87e8dde459e', 'kim@mail.example', 'en', '2026-12-31 23:21:51.150277+00', 'kim@mail.example', NULL);
INSERT INTO checkout.call_offs VALUES
	('earlier-club', 'The delivery was damaged.', false);
INSERT INTO checkout.erasures VALUES
	('\xfd8df378d4c499509f96eb50cc15b1fc704f336415c7edcfd0b526d82d48a951', '2026-12-31 23:21:48.101276+00');
INSERT INTO checkout.installation VALUES
	('454235ef-2d48-459f-b24b-81da9432b914', 10);
INSERT INTO checkout.jobs VALUES
	('catch-up', '2026-12-01T00:00:00.000Z', '{"scanned_at": "2026-12-31T23:21:34.742Z"}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 49ccd17f-6038-4741-a072-8573e18b840b', '{"kind": "sign-in", "link": "49ccd17f-6038-4741-a072-8573e18b840b"}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in e88762fb-cff3-458c-b450-b0ef2dff176b', '{"kind": "sign-in", "link": "e88762fb-cff3-458c-b450-b0ef2dff176b"}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in b8431ef3-06ea-4aa9-a837-184fd45b73c8', '{"kind": "sign-in", "link": "b8431ef3-06ea-4aa9-a837-184fd45b73c8"}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 656f6e22-51b3-4fc3-a0b1-ec710af04770', '{"kind": "sign-in", "link": "656f6e22-51b3-4fc3-a0b1-ec710af04770"}', 1, NULL, 0, 0, NULL, NULL),
	('session', '0000000480000', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '0000000480000', '{}', 0, '2026-12-31 23:35:05.776407+00', 1, 0, NULL, NULL),
	('mail', 'receipt 0000000480000 buyer-aae568814827f503b3bafe11', '{"kind": "receipt", "sale": "earlier", "user": "buyer-aae568814827f503b3bafe11", "order": "0000000480000"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'shipped 0000000480000 9cc05136-a832-486f-bb49-61354d5bc345', '{"kind": "shipped", "sale": "earlier", "user": "buyer-aae568814827f503b3bafe11", "order": "0000000480000", "parcel": "9cc05136-a832-486f-bb49-61354d5bc345"}', 3, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 7e89ec85-77cd-42b1-be5d-c2a4dd1001eb', '{"kind": "sign-in", "link": "7e89ec85-77cd-42b1-be5d-c2a4dd1001eb"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'refunded re_d6cfe0f13f5379ddde22b640', '{"kind": "refunded", "sale": "earlier", "user": "buyer-4cd684df0399d8c8a0f5c5cb", "order": "00000005C0103", "amount": 3000, "refund": "re_d6cfe0f13f5379ddde22b640", "accepted": true}', 3, NULL, 0, 0, NULL, NULL),
	('mail', 'refunded re_e7bd932d0bce28ba4edfc8ca', '{"kind": "refunded", "sale": "earlier", "user": "buyer-aae568814827f503b3bafe11", "order": "0000000480000", "amount": 500, "refund": "re_e7bd932d0bce28ba4edfc8ca", "accepted": true}', 3, NULL, 0, 0, NULL, NULL),
	('session', '00000005C0103', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '00000005C0103', '{}', 0, '2026-12-31 23:35:07.48102+00', 1, 0, NULL, NULL),
	('payment', 'cs_live_203bc1eaa14b908c73995d47', '{}', 0, '2027-01-01 00:21:37.643017+00', 5, 0, NULL, NULL),
	('mail', 'receipt 00000005C0103 buyer-4cd684df0399d8c8a0f5c5cb', '{"kind": "receipt", "sale": "earlier", "user": "buyer-4cd684df0399d8c8a0f5c5cb", "order": "00000005C0103"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 7233f89e-05c4-4fe0-a46f-07e6ba65c802', '{"kind": "sign-in", "link": "7233f89e-05c4-4fe0-a46f-07e6ba65c802"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 35fea80d-547f-450f-878e-8c10c5dd3e22', '{"kind": "sign-in", "link": "35fea80d-547f-450f-878e-8c10c5dd3e22"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 18d54bed-2a41-4ecb-8f0d-bf44419282cc', '{"kind": "sign-in", "link": "18d54bed-2a41-4ecb-8f0d-bf44419282cc"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'staff pi_b9fa638e6863146132036249 failed 2', '{"kind": "staff", "advice": "A refund has failed at Stripe, so the buyer does not have the money. The service makes no further refunds of this payment. Do not record it again. Pay the buyer by other means, and mark it as paid on the staff page, under \"Refunds owed\". The amount is the total for this payment that is still owed, so it replaces those of earlier mails. If you have already paid it by other means, only mark it as paid.", "payment": {"id": "pi_b9fa638e6863146132036249", "sale": "earlier", "order": "00000005C0103", "amount": 3000}, "occasion": "pi_b9fa638e6863146132036249 failed 2"}', 4, NULL, 0, 0, NULL, NULL),
	('payment', 'cs_live_ba9fe96198ad9950d373fc12', '{}', 0, '2027-01-01 00:21:39.99876+00', 9, 0, NULL, NULL),
	('session', '0000000700002', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '0000000700002', '{}', 0, '2026-12-31 23:35:09.928261+00', 1, 0, NULL, NULL),
	('mail', 'receipt 0000000700002 buyer-8be9809e95743265c925e576', '{"kind": "receipt", "sale": "earlier", "user": "buyer-8be9809e95743265c925e576", "order": "0000000700002"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 70a3824d-819a-4873-9d2d-7ab1e1e7f499', '{"kind": "sign-in", "link": "70a3824d-819a-4873-9d2d-7ab1e1e7f499"}', 1, NULL, 0, 0, NULL, NULL),
	('payment', 'cs_live_06bc5779451a2b41ba96795c', '{}', 0, '2027-01-01 00:21:41.37427+00', 5, 0, NULL, NULL),
	('session', '0000000880001', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '0000000880001', '{}', 0, '2026-12-31 23:35:11.214779+00', 1, 0, NULL, NULL),
	('mail', 'receipt 0000000880001 buyer-a8e6a83d0dc76717df14d87e', '{"kind": "receipt", "sale": "earlier", "user": "buyer-a8e6a83d0dc76717df14d87e", "order": "0000000880001"}', 2, NULL, 0, 0, NULL, NULL),
	('payment', 'cs_live_188b58a9d152b858af3183a9', '{}', 0, '2027-01-01 00:21:41.945552+00', 2, 0, NULL, NULL),
	('mail', 'shipped 0000000880001 55555909-69f9-43db-81bd-ebef24b6b03b', '{"kind": "shipped", "sale": "earlier", "user": "buyer-a8e6a83d0dc76717df14d87e", "order": "0000000880001", "parcel": "55555909-69f9-43db-81bd-ebef24b6b03b"}', 3, NULL, 0, 0, NULL, NULL),
	('deadline', '0000000B80002', '{}', 0, '2026-12-31 23:36:18.184082+00', 0, 0, NULL, NULL),
	('payment', 'cs_live_bb1304775c21c39226c6e612', '{}', 0, '2026-12-31 23:36:48.210601+00', 0, 0, NULL, NULL),
	('session', '0000000B80002', '{}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'change 85284526-fa60-46b9-a59f-8fd20bf8f145', '{"kind": "change", "change": "b77f5a4f95ad169d8c7338c7e0c2f6f9", "occasion": "85284526-fa60-46b9-a59f-8fd20bf8f145"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'change 89c072a7-696a-4720-be27-9814798b9350', '{"kind": "change", "change": "0e39720ef5d9ce0a2c1e2f53b4db5e8b", "occasion": "89c072a7-696a-4720-be27-9814798b9350"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 91149fd7-0c3d-4821-89b1-b2e1bcdd0c5a', '{"kind": "sign-in", "link": "91149fd7-0c3d-4821-89b1-b2e1bcdd0c5a"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in dc2269a0-7150-4d47-8584-1e440f223951', '{"kind": "sign-in", "link": "dc2269a0-7150-4d47-8584-1e440f223951"}', 1, NULL, 0, 0, NULL, NULL),
	('session', '0000000DR0002', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '0000000DR0002', '{}', 0, '2026-12-31 23:35:21.283276+00', 1, 0, NULL, NULL),
	('mail', 'receipt 0000000DR0002 buyer-5cef3e89a759a87e8dde459e', '{"kind": "receipt", "sale": "earlier-club", "user": "buyer-5cef3e89a759a87e8dde459e", "order": "0000000DR0002"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'change 1d424ebd-9e16-47f0-85b2-4fc9e672ef2c', '{"kind": "change", "change": "81427cd68532f8044420a68d64100a90", "occasion": "1d424ebd-9e16-47f0-85b2-4fc9e672ef2c"}', 1, NULL, 0, 0, NULL, NULL),
	('undo', '0000000DR0002 earlier-club', '{}', 0, NULL, 0, 0, NULL, NULL),
	('members', 'earlier-club', '{}', 0, '2026-12-31 23:22:53.158152+00', 3, 0, NULL, NULL),
	('payment', 'cs_live_25342e3c51dcbbec04a43b97', '{}', 100, '2027-01-01 00:21:53.299533+00', 5, 0, NULL, NULL),
	('call-off', 'earlier-club', '{}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'called-off earlier-club buyer-5cef3e89a759a87e8dde459e', '{"kind": "called-off", "sale": "earlier-club", "user": "buyer-5cef3e89a759a87e8dde459e"}', 3, NULL, 0, 0, NULL, NULL),
	('mail', 'refunded re_fd852eaa6eb85c9a5800b363', '{"kind": "refunded", "sale": "earlier-club", "user": "buyer-5cef3e89a759a87e8dde459e", "order": "0000000DR0002", "amount": 12000, "refund": "re_fd852eaa6eb85c9a5800b363", "accepted": true}', 3, NULL, 0, 0, NULL, NULL),
	('mail', 'change c22f98cc-e383-4e0a-bdc0-578fa3f37d52', '{"kind": "change", "change": "9fa59934c7e6e3d15bbbbfd276a5efe3", "occasion": "c22f98cc-e383-4e0a-bdc0-578fa3f37d52"}', 1, NULL, 0, 0, NULL, NULL);
INSERT INTO checkout.links VALUES
	('49ccd17f-6038-4741-a072-8573e18b840b', 'owner@shop.example', NULL, 'en', 'staff owner@shop.example', '127.0.0.1', '2026-12-31 23:21:34.917767+00', '2027-01-01 00:21:34.917767+00', true, '2026-12-31 23:21:35.119178+00'),
	('e88762fb-cff3-458c-b450-b0ef2dff176b', 'help@shop.example', NULL, 'en', 'staff help@shop.example', '127.0.0.1', '2026-12-31 23:21:35.134776+00', '2027-01-01 00:21:35.284228+00', true, '2026-12-31 23:21:35.220508+00'),
	('b8431ef3-06ea-4aa9-a837-184fd45b73c8', 'lager@shop.example', NULL, 'en', 'staff lager@shop.example', '127.0.0.1', '2026-12-31 23:21:35.241503+00', '2027-01-01 00:21:35.426561+00', true, '2026-12-31 23:21:35.291435+00'),
	('656f6e22-51b3-4fc3-a0b1-ec710af04770', 'ada@mail.example', 'earlier', 'en', 'ada@mail.example', '127.0.0.1', '2026-12-31 23:21:35.42355+00', '2027-01-01 00:21:35.639321+00', true, '2026-12-31 23:21:35.568402+00'),
	('7e89ec85-77cd-42b1-be5d-c2a4dd1001eb', 'rex+1@mail.example', 'earlier', 'de', 'rex+@mail.example', '127.0.0.1', '2026-12-31 23:21:37.167667+00', '2027-01-01 00:21:37.167667+00', true, '2026-12-31 23:21:37.288485+00'),
	('7233f89e-05c4-4fe0-a46f-07e6ba65c802', 'rex+2@mail.example', 'earlier', 'en', 'rex+@mail.example', '127.0.0.1', '2026-12-31 23:21:38.250481+00', '2027-01-01 00:21:38.250481+00', true, '2026-12-31 23:21:38.26945+00'),
	('35fea80d-547f-450f-878e-8c10c5dd3e22', 'lin@mail.example', 'earlier', 'zh', 'lin@mail.example', '127.0.0.1', '2026-12-31 23:21:39.600046+00', '2027-01-01 00:21:39.600046+00', true, '2026-12-31 23:21:39.68917+00'),
	('70a3824d-819a-4873-9d2d-7ab1e1e7f499', 'joe@mail.example', 'earlier', 'en', 'joe@mail.example', '127.0.0.1', '2026-12-31 23:21:48.165002+00', '2027-01-01 00:21:48.165002+00', true, '2026-12-31 23:21:48.181716+00'),
	('91149fd7-0c3d-4821-89b1-b2e1bcdd0c5a', 'lin@mail.example', 'earlier-club', 'zh', 'lin@mail.example', '127.0.0.1', '2026-12-31 23:21:51.019556+00', '2027-01-01 00:21:51.019556+00', true, '2026-12-31 23:21:51.070939+00'),
	('dc2269a0-7150-4d47-8584-1e440f223951', 'kim@mail.example', 'earlier-club', 'en', 'kim@mail.example', '127.0.0.1', '2026-12-31 23:21:51.099983+00', '2027-01-01 00:21:51.152968+00', true, '2026-12-31 23:21:51.150277+00');
INSERT INTO checkout.member_grants VALUES
	(1, 'buyer-8be9809e95743265c925e576', false),
	(1, 'buyer-5cef3e89a759a87e8dde459e', false);
INSERT INTO checkout.member_lists OVERRIDING SYSTEM VALUE VALUES
	(1, 'earlier-club', '2026-12-31 23:21:52.524296+00');
INSERT INTO checkout.members VALUES
	('kim@mail.example', '{1}'),
	('zoe@mail.example', '{1}');
INSERT INTO checkout.parcels VALUES
	('9cc05136-a832-486f-bb49-61354d5bc345', '0000000480000', 'buyer-aae568814827f503b3bafe11', '1Z999AA1', '');
INSERT INTO checkout.pictures VALUES
	('upload-eaa4a94ea300e0d2c775968cbe42f0b5.png', '\x89504e470d0a1a0a0000000d49484452000000010000000108000000003a7e9b550000000a49444154789c636000000002000148afa4710000000049454e44ae426082');
INSERT INTO checkout.refunds VALUES
	('cs_live_203bc1eaa14b908c73995d47', 're_e7bd932d0bce28ba4edfc8ca', 1, 'sent', 500, 0),
	('cs_live_ba9fe96198ad9950d373fc12', '0 2026-12-31T23:21:38.492Z', 1, 'recorded', 3000, 0),
	('cs_live_ba9fe96198ad9950d373fc12', 're_d6cfe0f13f5379ddde22b640', 2, 'failed', 3000, 3000),
	('cs_live_25342e3c51dcbbec04a43b97', '0 2026-12-31T23:21:53.100Z', 1, 'recorded', 12000, 0),
	('cs_live_25342e3c51dcbbec04a43b97', 're_fd852eaa6eb85c9a5800b363', 2, 'sent', 12000, 0);
INSERT INTO checkout.sessions VALUES
	('cs_live_203bc1eaa14b908c73995d47', '0000000480000', 'earlier', 'buyer-aae568814827f503b3bafe11', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "version": 1, "taxAdded": false}', 'paid', 'pi_68e85545286c1b69d336a962', 0, '2026-12-31 23:21:37.590263+00', 'partly refunded at Stripe', '2026-12-31 23:21:35.816324+00', 'http://127.0.0.1:44841/c/pay/cs_live_203bc1eaa14b908c73995d47', 'paid', '{"re_e7bd932d0bce28ba4edfc8ca partly refunded at Stripe"}', '{}', '{"total": 500, "reason": "refund", "disputed": 0, "refundIds": ["re_e7bd932d0bce28ba4edfc8ca"]}', NULL, '{"ids": [], "amount": 0}', 0, 0, NULL, NULL),
	('cs_live_06bc5779451a2b41ba96795c', '0000000700002', 'earlier', 'buyer-8be9809e95743265c925e576', '{"amount": 12000, "extras": [], "labels": {"tax": "税费", "delivery": "运费", "discount": "折扣"}, "version": 1, "taxAdded": false}', 'paid', 'pi_f151430e4fa506b9bc5b776e', 0, '2026-12-31 23:21:41.270273+00', 'the payment is disputed', '2026-12-31 23:21:39.960833+00', 'http://127.0.0.1:44841/c/pay/cs_live_06bc5779451a2b41ba96795c', 'paid', '{"du_20c0b7ac12707ad0500f4513 the payment is disputed"}', '{}', '{"total": 12000, "reason": "chargeback", "disputed": 12000, "refundIds": []}', NULL, '{"ids": [], "amount": 0}', 0, 0, NULL, NULL),
	('cs_live_188b58a9d152b858af3183a9', '0000000880001', 'earlier', 'buyer-a8e6a83d0dc76717df14d87e', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "version": 1, "taxAdded": false}', 'paid', 'pi_e7ae94f066b3f9d35331dc9d', 0, NULL, NULL, '2026-12-31 23:21:41.314043+00', 'http://127.0.0.1:44841/c/pay/cs_live_188b58a9d152b858af3183a9', 'paid', '{}', '{}', NULL, NULL, NULL, 0, 0, NULL, NULL),
	('cs_live_ba9fe96198ad9950d373fc12', '00000005C0103', 'earlier', 'buyer-4cd684df0399d8c8a0f5c5cb', '{"amount": 12000, "extras": [], "labels": {"tax": "Steuer", "delivery": "Versand", "discount": "Rabatt"}, "version": 1, "taxAdded": false}', 'paid', 'pi_b9fa638e6863146132036249', 0, '2026-12-31 23:21:39.907511+00', 'a refund has failed', '2026-12-31 23:21:37.48977+00', 'http://127.0.0.1:44841/c/pay/cs_live_ba9fe96198ad9950d373fc12', 'paid', '{"re_d6cfe0f13f5379ddde22b640 a refund has failed"}', '{}', '{"total": 0, "reason": "refund", "disputed": 0, "refundIds": ["re_d6cfe0f13f5379ddde22b640"]}', NULL, '{"ids": [], "amount": 0}', 3000, 0, 'failed', NULL),
	('cs_live_bb1304775c21c39226c6e612', '0000000B80002', 'earlier', 'buyer-2da2fcf1cb2353d6e91e8b84', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "version": 1, "taxAdded": false}', 'open', NULL, 0, NULL, NULL, '2026-12-31 23:21:48.215011+00', 'http://127.0.0.1:44841/c/pay/cs_live_bb1304775c21c39226c6e612', NULL, '{}', '{}', NULL, NULL, NULL, 0, 0, NULL, NULL),
	('cs_live_25342e3c51dcbbec04a43b97', '0000000DR0002', 'earlier-club', 'buyer-5cef3e89a759a87e8dde459e', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "version": 1, "taxAdded": false}', 'paid', 'pi_810bf4c5b9bde26dc784c1c2', 0, '2026-12-31 23:21:53.19165+00', NULL, '2026-12-31 23:21:51.299619+00', 'http://127.0.0.1:44841/c/pay/cs_live_25342e3c51dcbbec04a43b97', 'paid', '{}', '{}', '{"total": 12000, "reason": "refund", "disputed": 0, "refundIds": ["re_fd852eaa6eb85c9a5800b363"]}', NULL, '{"ids": [], "amount": 0}', 0, 0, NULL, '0 2026-12-31T23:21:53.100Z');
INSERT INTO checkout.shipments VALUES
	('0000000480000', '2026-12-31 23:21:36.920258+00'),
	('0000000880001', '2026-12-31 23:21:42.602408+00');
INSERT INTO checkout.waits VALUES
	('0000000480000', 'earlier', 'buyer-aae568814827f503b3bafe11', 'ended', 1, '2026-12-31 23:21:35.667+00', '2026-12-31 23:36:35.624+00', true),
	('00000005C0103', 'earlier', 'buyer-4cd684df0399d8c8a0f5c5cb', 'ended', 1, '2026-12-31 23:21:37.346+00', '2026-12-31 23:36:37.336+00', true),
	('0000000700002', 'earlier', 'buyer-8be9809e95743265c925e576', 'ended', 1, '2026-12-31 23:21:39.798+00', '2026-12-31 23:36:39.752+00', true),
	('0000000B80002', 'earlier', 'buyer-2da2fcf1cb2353d6e91e8b84', 'ended', 1, '2026-12-31 23:21:48.191+00', '2026-12-31 23:36:48.186+00', true),
	('0000000DR0002', 'earlier-club', 'buyer-5cef3e89a759a87e8dde459e', 'ended', 1, '2026-12-31 23:21:51.208+00', '2026-12-31 23:36:51.186+00', true);
SELECT pg_catalog.setval('checkout.addresses_id_seq', 22, true);
SELECT pg_catalog.setval('checkout.member_lists_id_seq', 2, true);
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
ALTER TABLE ONLY checkout.call_offs
    ADD CONSTRAINT call_offs_pkey PRIMARY KEY (sale_id);
ALTER TABLE ONLY checkout.erasures
    ADD CONSTRAINT erasures_pkey PRIMARY KEY (digest);
ALTER TABLE ONLY checkout.jobs
    ADD CONSTRAINT jobs_pkey PRIMARY KEY (queue, key);
ALTER TABLE ONLY checkout.links
    ADD CONSTRAINT links_pkey PRIMARY KEY (id);
ALTER TABLE ONLY checkout.member_grants
    ADD CONSTRAINT member_grants_pkey PRIMARY KEY (list, user_id);
ALTER TABLE ONLY checkout.member_lists
    ADD CONSTRAINT member_lists_pkey PRIMARY KEY (id);
ALTER TABLE ONLY checkout.member_lists
    ADD CONSTRAINT member_lists_sale_id_key UNIQUE (sale_id);
ALTER TABLE ONLY checkout.members
    ADD CONSTRAINT members_pkey PRIMARY KEY (mailbox);
ALTER TABLE ONLY checkout.parcels
    ADD CONSTRAINT parcels_order_id_tracking_key UNIQUE (order_id, tracking);
ALTER TABLE ONLY checkout.parcels
    ADD CONSTRAINT parcels_pkey PRIMARY KEY (id);
ALTER TABLE ONLY checkout.pictures
    ADD CONSTRAINT pictures_pkey PRIMARY KEY (name);
ALTER TABLE ONLY checkout.refunds
    ADD CONSTRAINT refunds_pkey PRIMARY KEY (session_id, id);
ALTER TABLE ONLY checkout.sessions
    ADD CONSTRAINT sessions_payment_intent_key UNIQUE (payment_intent);
ALTER TABLE ONLY checkout.sessions
    ADD CONSTRAINT sessions_pkey PRIMARY KEY (id);
ALTER TABLE ONLY checkout.shipments
    ADD CONSTRAINT shipments_pkey PRIMARY KEY (order_id);
ALTER TABLE ONLY checkout.waits
    ADD CONSTRAINT waits_pkey PRIMARY KEY (order_id);
CREATE INDEX actions_order_id_idx ON checkout.actions USING btree (order_id);
CREATE INDEX actions_sale_id_done_at_idx ON checkout.actions USING btree (sale_id, done_at) WHERE (sale_id IS NOT NULL);
CREATE UNIQUE INDEX addresses_order_id_user_id_idx ON checkout.addresses USING btree (order_id, user_id) WHERE (session_id IS NULL);
CREATE INDEX addresses_place_key_idx ON checkout.addresses USING btree (place_key);
CREATE INDEX addresses_user_id_idx ON checkout.addresses USING btree (user_id);
CREATE INDEX jobs_queue_priority_expr_due_at_idx ON checkout.jobs USING btree (queue, priority, ((failures <> 1)), due_at) WHERE (due_at IS NOT NULL);
CREATE INDEX jobs_substring_idx ON checkout.jobs USING btree ("substring"(key, ' (.*)'::text)) WHERE (queue = 'undo'::text);
CREATE INDEX links_client_created_at_idx ON checkout.links USING btree (client, created_at);
CREATE INDEX links_mailbox_created_at_idx ON checkout.links USING btree (mailbox, created_at);
CREATE INDEX parcels_user_id_idx ON checkout.parcels USING btree (user_id);
CREATE INDEX sessions_order_id_idx ON checkout.sessions USING btree (order_id);
CREATE INDEX sessions_order_id_idx1 ON checkout.sessions USING btree (order_id) WHERE ((owed + delayed) > 0);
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
ALTER TABLE ONLY checkout.refunds
    ADD CONSTRAINT refunds_session_id_fkey FOREIGN KEY (session_id) REFERENCES checkout.sessions(id) ON DELETE CASCADE;
ALTER TABLE ONLY checkout.waits
    ADD CONSTRAINT waits_user_id_fkey FOREIGN KEY (user_id) REFERENCES checkout.buyers(user_id) ON DELETE CASCADE;

-- pg_dump of a database that release 0.6.0 wrote during a small sale. This file never changes.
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
CREATE TABLE checkout.article_numbers (
    sku text NOT NULL,
    article_number text NOT NULL
);
CREATE TABLE checkout.automatic_draws (
    sale_id text NOT NULL,
    was_drawn boolean DEFAULT false NOT NULL,
    early_source text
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
CREATE TABLE checkout.totals (
    sale_id text NOT NULL,
    refunds integer DEFAULT 0 NOT NULL,
    totals jsonb,
    counted_at timestamp with time zone,
    counted_version text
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
	('16ab54dc-03b8-4457-92d5-3fceec54bc37', '2027-01-04 06:24:56.627488+00', 'help@shop.example', '00000002G0001', 'Entered the address', NULL, true),
	('24b47f88-fe15-493f-845a-f3a315fc3d97', '2027-01-04 06:24:59.060414+00', 'lager@shop.example', '00000003R0001', 'Marked 00000003R0001 as shipped', NULL, true),
	('6b8b99a9-797a-4464-a876-8799c76d2d09', '2027-01-04 06:25:00.138561+00', 'help@shop.example', '0000000540002', 'Corrected: Name; Address; City', NULL, true),
	('a8813e7d33a1403cd109df88b213b3a7', '2027-01-04 06:25:00.311725+00', 'help@shop.example', '0000000540002', 'Recorded a refund of 30.00 EUR', NULL, true),
	('f2b58ad8-44b9-42e9-9194-caa5314fcadc', '2027-01-04 06:25:02.148079+00', 'lager@shop.example', '00000007R0001', 'Marked 00000007R0001 as shipped', NULL, true),
	('c392bb07bce013ff311c0db0d3d48d61', '2027-01-04 06:25:03.771923+00', 'owner@shop.example', NULL, 'Created the draft
S: 10 at 129.00 EUR', 'drop-8e7835794e', true),
	('19e42bc89f7ff87cd2790aee49544bac', '2027-01-04 06:25:05.439483+00', 'owner@shop.example', NULL, 'Edited the drop
S: article number RUN-S', 'drop-8e7835794e', true),
	('71294a66535f30cb770002e09510fbbf', '2027-01-04 06:25:06.505263+00', 'owner@shop.example', NULL, 'Published the drop', 'drop-8e7835794e', true),
	('d91be69d40154892510ef1357c7b34ce', '2027-01-04 06:25:09.446421+00', 'owner@shop.example', NULL, 'Changed the members'' list: 3 added, 0 removed', 'earlier-club', true),
	('fb2447efad49a860f0f61f0c11c56414', '2027-01-04 06:25:10.510445+00', 'owner@shop.example', NULL, 'Changed the members'' list: 0 added, 1 removed', 'earlier-club', true),
	('2e81b182c8b2e13da145be4a591b504e', '2027-01-04 06:25:10.756009+00', 'owner@shop.example', NULL, 'Called the drop off
Refunds of shipped orders were not requested.', 'earlier-club', true);
INSERT INTO checkout.addresses OVERRIDING SYSTEM VALUE VALUES
	(NULL, 'buyer-5dba8da29f2f95da7ae97381', '{"city": "Wien", "name": "Max Muster", "line1": "Weg 3", "line2": null, "state": null, "country": "AT", "delivery": null, "postal_code": "1010"}', 1, '00000002G0001', 'earlier', 'max muster', '0IjV6Igcz6_33eFmcUsvvw'),
	('cs_live_af36b22fb51c5b9eedff97da', 'buyer-ed600cfb0ac0adbd9e4a4ebe', '{"city": "Köln", "name": "Erika Mustermann", "line1": "Heidestraße 17", "line2": null, "state": null, "country": "DE", "delivery": null, "postal_code": "51147"}', 2, NULL, NULL, 'erika mustermann', 'jm-M03qw-cMD6_tcicHY4f'),
	('cs_live_655f1dcc38a38fbb4fa2ed44', 'buyer-b64322439e91f6b8b178fd1b', '{"city": "Ulm", "name": "Rex O''Neill", "line1": "Ring 2", "line2": null, "state": null, "country": "DE", "delivery": null, "postal_code": "51147"}', 7, NULL, NULL, 'rex oneill', 'INjcS4hPX8fhXjsydTr6_z'),
	('cs_live_492da97ba4c3116029e39333', 'buyer-10fb00ac63b2fa6f1c0c5cb6', '{"city": "Köln", "name": "Erika Mustermann", "line1": "Heidestraße 17", "line2": null, "state": null, "country": "DE", "delivery": null, "postal_code": "51147"}', 14, NULL, NULL, 'erika mustermann', 'jm-M03qw-cMD6_tcicHY4f'),
	('cs_live_155271b0183027165343328d', 'buyer-d42cd1e170f08e228c07dd1b', '{"city": "Dresden", "name": "Zoë Beispiel", "line1": "Gäßchen 7", "line2": null, "state": null, "country": "DE", "delivery": null, "postal_code": "01067"}', 20, NULL, NULL, 'zo beispiel', 'mBn68_rzMC6DZo49VLN_48'),
	('cs_live_479891d3b838667dfe03857e', 'buyer-c60a0f67592655cf5b4bd68c', '{"city": "Köln", "name": "Erika Mustermann", "line1": "Heidestraße 17", "line2": null, "state": null, "country": "DE", "delivery": null, "postal_code": "51147"}', 22, NULL, NULL, 'erika mustermann', 'jm-M03qw-cMD6_tcicHY4f');
INSERT INTO checkout.article_numbers VALUES
	('drop-8e7835794e-s-39d1f0ed', 'RUN-S');
INSERT INTO checkout.automatic_draws VALUES
	('drop-8e7835794e', true, NULL);
INSERT INTO checkout.buyers VALUES
	('buyer-1f5c1ddc145627b8fe8c0dbb', 'owner@shop.example', 'en', '2027-01-04 06:24:55.252673+00', 'owner@shop.example', NULL),
	('buyer-f2e48c84800b9f29948d3573', 'help@shop.example', 'en', '2027-01-04 06:24:55.325035+00', 'help@shop.example', NULL),
	('buyer-c088349bacf3394f75ce29c5', 'lager@shop.example', 'en', '2027-01-04 06:24:55.356681+00', 'lager@shop.example', NULL),
	('buyer-5dba8da29f2f95da7ae97381', 'max@mail.example', 'en', '2027-01-04 06:24:55.879498+00', 'max@mail.example', NULL),
	('buyer-ed600cfb0ac0adbd9e4a4ebe', 'ada@mail.example', 'en', '2027-01-04 06:24:58.514158+00', 'ada@mail.example', NULL),
	('buyer-b64322439e91f6b8b178fd1b', 'rex+2@mail.example', 'en', '2027-01-04 06:24:59.662128+00', 'rex@mail.example', 'rex+1@mail.example'),
	('buyer-4a647dfe8c98bffc166115c9', 'joe@mail.example', 'en', '2027-01-04 06:25:03.589746+00', 'joe@mail.example', NULL),
	('buyer-d42cd1e170f08e228c07dd1b', 'zoe@mail.example', 'en', '2027-01-04 06:25:07.434809+00', 'zoe@mail.example', NULL),
	('buyer-10fb00ac63b2fa6f1c0c5cb6', 'lin@mail.example', 'zh', '2027-01-04 06:25:00.962824+00', 'lin@mail.example', NULL),
	('buyer-c60a0f67592655cf5b4bd68c', 'kim@mail.example', 'en', '2027-01-04 06:25:09.698849+00', 'kim@mail.example', NULL);
INSERT INTO checkout.call_offs VALUES
	('earlier-club', 'The delivery was damaged.', false);
INSERT INTO checkout.erasures VALUES
	('\x8c625371d12465bde3e34a8c109556e0c4d5fcbb6964389989b07e5a91e0c1d0', '2027-01-04 06:25:03.511358+00');
INSERT INTO checkout.installation VALUES
	('c8584e1e-c1a0-43db-8efb-15a0d23ed6e8', 13);
INSERT INTO checkout.jobs VALUES
	('catch-up', '2026-12-05T00:00:00.000Z', '{"scanned_at": "2027-01-04T06:24:54.862Z"}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in dbd9f8ee-6457-4dde-a4cc-b7a378050da4', '{"kind": "sign-in", "link": "dbd9f8ee-6457-4dde-a4cc-b7a378050da4"}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in d6988887-8cac-446d-84f6-948d7c869248', '{"kind": "sign-in", "link": "d6988887-8cac-446d-84f6-948d7c869248"}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 5abe2c54-177e-4e13-a116-ecb6ba1e8413', '{"kind": "sign-in", "link": "5abe2c54-177e-4e13-a116-ecb6ba1e8413"}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in fad9d6f1-b55c-4116-9dd3-75739c5b0703', '{"kind": "sign-in", "link": "fad9d6f1-b55c-4116-9dd3-75739c5b0703"}', 1, NULL, 0, 0, NULL, NULL),
	('entries', 'earlier', '{}', 0, NULL, 0, 0, NULL, NULL),
	('make-draw', 'earlier', '{}', 0, NULL, 0, 0, NULL, NULL),
	('session', '00000002G0001', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '00000002G0001', '{}', 0, '2027-01-04 06:38:25.995251+00', 1, 0, NULL, NULL),
	('payment', 'cs_live_e9371727c8bdc9f57ede86b4', '{}', 0, '2027-01-04 07:24:56.203444+00', 2, 0, NULL, NULL),
	('mail', 'receipt 00000002G0001 buyer-5dba8da29f2f95da7ae97381', '{"kind": "receipt", "sale": "earlier", "user": "buyer-5dba8da29f2f95da7ae97381", "order": "00000002G0001"}', 2, NULL, 0, 0, NULL, NULL),
	('draw-scan', 'all', '{}', 0, '2027-01-04 06:39:58.337668+00', 1, 0, NULL, NULL),
	('catch-up', '2027-01-04T06:14:56.010Z', '{"scanned_at": "2027-01-04T06:24:58.305Z"}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in f9f78af0-fdec-4592-bbf5-bb2a5dd3b47f', '{"kind": "sign-in", "link": "f9f78af0-fdec-4592-bbf5-bb2a5dd3b47f"}', 1, NULL, 0, 0, NULL, NULL),
	('session', '00000003R0001', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '00000003R0001', '{}', 0, '2027-01-04 06:38:28.577025+00', 1, 0, NULL, NULL),
	('mail', 'receipt 00000003R0001 buyer-ed600cfb0ac0adbd9e4a4ebe', '{"kind": "receipt", "sale": "earlier", "user": "buyer-ed600cfb0ac0adbd9e4a4ebe", "order": "00000003R0001"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'shipped 00000003R0001 91883fbb-bece-4c42-888e-af5e6875ddd6', '{"kind": "shipped", "sale": "earlier", "user": "buyer-ed600cfb0ac0adbd9e4a4ebe", "order": "00000003R0001", "parcel": "91883fbb-bece-4c42-888e-af5e6875ddd6"}', 3, NULL, 0, 0, NULL, NULL),
	('mail', 'refunded re_093c81cb47df06df0a15835b', '{"kind": "refunded", "sale": "earlier", "user": "buyer-ed600cfb0ac0adbd9e4a4ebe", "order": "00000003R0001", "amount": 500, "refund": "re_093c81cb47df06df0a15835b", "accepted": true}', 3, NULL, 0, 0, NULL, NULL),
	('payment', 'cs_live_af36b22fb51c5b9eedff97da', '{}', 0, '2027-01-04 07:24:59.461413+00', 5, 0, NULL, NULL),
	('mail', 'sign-in 60c136ab-7aac-4247-a3a4-51c43ca98b96', '{"kind": "sign-in", "link": "60c136ab-7aac-4247-a3a4-51c43ca98b96"}', 1, NULL, 0, 0, NULL, NULL),
	('session', '0000000540002', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '0000000540002', '{}', 0, '2027-01-04 06:38:29.709759+00', 1, 0, NULL, NULL),
	('mail', 'receipt 0000000540002 buyer-b64322439e91f6b8b178fd1b', '{"kind": "receipt", "sale": "earlier", "user": "buyer-b64322439e91f6b8b178fd1b", "order": "0000000540002"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 49795a6e-5f24-4ee6-8f54-b45c028b79e7', '{"kind": "sign-in", "link": "49795a6e-5f24-4ee6-8f54-b45c028b79e7"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'staff pi_907b6917a30e420b64f02979 failed 2', '{"kind": "staff", "advice": "A refund has failed at Stripe, so the buyer does not have the money. The service makes no further refunds of this payment. Do not record it again. Pay the buyer by other means, and mark it as paid on the staff page, under \"Refunds owed\". The amount is the total for this payment that is still owed, so it replaces those of earlier mails. If you have already paid it by other means, only mark it as paid.", "payment": {"id": "pi_907b6917a30e420b64f02979", "sale": "earlier", "order": "0000000540002", "amount": 3000}, "occasion": "pi_907b6917a30e420b64f02979 failed 2"}', 4, NULL, 0, 0, NULL, NULL),
	('mail', 'refunded re_0be8f212a347fa91527d91a2', '{"kind": "refunded", "sale": "earlier", "user": "buyer-b64322439e91f6b8b178fd1b", "order": "0000000540002", "amount": 3000, "refund": "re_0be8f212a347fa91527d91a2", "accepted": true}', 3, NULL, 0, 0, NULL, NULL),
	('mail', 'receipt 00000006R0001 buyer-10fb00ac63b2fa6f1c0c5cb6', '{"kind": "receipt", "sale": "earlier", "user": "buyer-10fb00ac63b2fa6f1c0c5cb6", "order": "00000006R0001"}', 2, NULL, 0, 0, NULL, NULL),
	('payment', 'cs_live_655f1dcc38a38fbb4fa2ed44', '{}', 0, '2027-01-04 07:25:00.733196+00', 9, 0, NULL, NULL),
	('mail', 'sign-in dc2cde7c-bd7e-4d5e-bdc0-9a93662905c3', '{"kind": "sign-in", "link": "dc2cde7c-bd7e-4d5e-bdc0-9a93662905c3"}', 1, NULL, 0, 0, NULL, NULL),
	('session', '00000006R0001', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '00000006R0001', '{}', 0, '2027-01-04 06:38:31.000362+00', 1, 0, NULL, NULL),
	('payment', 'cs_live_492da97ba4c3116029e39333', '{}', 0, '2027-01-04 07:25:01.467811+00', 5, 0, NULL, NULL),
	('mail', 'sign-in 6d8940f6-5259-482d-85fe-7b6806fc5605', '{"kind": "sign-in", "link": "6d8940f6-5259-482d-85fe-7b6806fc5605"}', 1, NULL, 0, 0, NULL, NULL),
	('session', '00000007R0001', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '00000007R0001', '{}', 0, '2027-01-04 06:38:31.679209+00', 1, 0, NULL, NULL),
	('payment', 'cs_live_6fd77b83775b2121228ff5ee', '{}', 0, '2027-01-04 07:25:01.798753+00', 2, 0, NULL, NULL),
	('mail', 'receipt 00000007R0001 buyer-4b95e5d31099317fd4a0728e', '{"kind": "receipt", "sale": "earlier", "user": "buyer-4b95e5d31099317fd4a0728e", "order": "00000007R0001"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'shipped 00000007R0001 b5cb9327-1b71-49ca-8de0-9ddc53744556', '{"kind": "shipped", "sale": "earlier", "user": "buyer-4b95e5d31099317fd4a0728e", "order": "00000007R0001", "parcel": "b5cb9327-1b71-49ca-8de0-9ddc53744556"}', 3, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 01e08ed2-6053-4c3c-a152-7313c6064ae3', '{"kind": "sign-in", "link": "01e08ed2-6053-4c3c-a152-7313c6064ae3"}', 1, NULL, 0, 0, NULL, NULL),
	('deadline', '00000008W0003', '{}', 0, '2027-01-04 06:39:33.596522+00', 0, 0, NULL, NULL),
	('payment', 'cs_live_9dafc401cc79fcc05aa7b753', '{}', 0, '2027-01-04 06:40:03.643442+00', 0, 0, NULL, NULL),
	('session', '00000008W0003', '{}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'change 60129e99-f2ad-4dd3-90b2-5d9ae634bd91', '{"kind": "change", "change": "c392bb07bce013ff311c0db0d3d48d61", "occasion": "60129e99-f2ad-4dd3-90b2-5d9ae634bd91"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'change f37b433f-645e-4965-bc01-f49338f701ce', '{"kind": "change", "change": "19e42bc89f7ff87cd2790aee49544bac", "occasion": "f37b433f-645e-4965-bc01-f49338f701ce"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 0647768a-1927-4a18-be32-664a8a9ccff1', '{"kind": "sign-in", "link": "0647768a-1927-4a18-be32-664a8a9ccff1"}', 1, NULL, 0, 0, NULL, NULL),
	('entries', 'drop-8e7835794e', '{}', 0, NULL, 3, 0, NULL, NULL),
	('draw', 'drop-8e7835794e', '{}', 0, NULL, 0, 0, NULL, NULL),
	('make-draw', 'drop-8e7835794e', '{}', 0, NULL, 4, 0, NULL, NULL),
	('mail', 'change cd646c24-c16f-437e-89b5-6a910cfc32ae', '{"kind": "change", "change": "71294a66535f30cb770002e09510fbbf", "occasion": "cd646c24-c16f-437e-89b5-6a910cfc32ae"}', 1, NULL, 0, 0, NULL, NULL),
	('entries', 'earlier-club', '{}', 0, NULL, 2, 0, NULL, NULL),
	('make-draw', 'earlier-club', '{}', 0, NULL, 2, 0, NULL, NULL),
	('mail', 'turn 0000000BVR000 buyer-d42cd1e170f08e228c07dd1b', '{"kind": "turn", "sale": "drop-8e7835794e", "user": "buyer-d42cd1e170f08e228c07dd1b", "order": "0000000BVR000", "originalDeadline": "2027-01-05T06:25:08.281Z"}', 0, NULL, 0, 0, NULL, NULL),
	('session', '0000000BVR000', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '0000000BVR000', '{"mailKey": "turn 0000000BVR000 buyer-d42cd1e170f08e228c07dd1b"}', 0, '2027-01-05 06:23:38.305788+00', 2, 0, NULL, NULL),
	('payment', 'cs_live_155271b0183027165343328d', '{}', 0, '2027-01-04 07:25:08.742606+00', 2, 0, NULL, NULL),
	('mail', 'receipt 0000000BVR000 buyer-d42cd1e170f08e228c07dd1b', '{"kind": "receipt", "sale": "drop-8e7835794e", "user": "buyer-d42cd1e170f08e228c07dd1b", "order": "0000000BVR000"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'change 9dd5dbae-9614-424e-9ec6-20ad2bb2e65d', '{"kind": "change", "change": "d91be69d40154892510ef1357c7b34ce", "occasion": "9dd5dbae-9614-424e-9ec6-20ad2bb2e65d"}', 1, NULL, 0, 0, NULL, NULL),
	('session', '0000000DR0003', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '0000000DR0003', '{}', 0, '2027-01-04 06:38:39.7422+00', 1, 0, NULL, NULL),
	('mail', 'change d704323a-305f-4eb3-b84c-bd46e1eeda67', '{"kind": "change", "change": "2e81b182c8b2e13da145be4a591b504e", "occasion": "d704323a-305f-4eb3-b84c-bd46e1eeda67"}', 1, NULL, 0, 0, NULL, NULL),
	('call-off', 'earlier-club', '{}', 0, NULL, 0, 0, NULL, NULL),
	('undo', '0000000DR0003 earlier-club', '{}', 0, NULL, 0, 0, NULL, NULL),
	('members', 'earlier-club', '{}', 0, '2027-01-04 06:26:10.916299+00', 3, 0, NULL, NULL),
	('mail', 'called-off earlier-club buyer-c60a0f67592655cf5b4bd68c', '{"kind": "called-off", "sale": "earlier-club", "user": "buyer-c60a0f67592655cf5b4bd68c"}', 3, NULL, 0, 0, NULL, NULL),
	('payment', 'cs_live_479891d3b838667dfe03857e', '{}', 100, '2027-01-04 07:25:11.067952+00', 5, 0, NULL, NULL),
	('totals', 'drop-8e7835794e', '{}', 0, NULL, 0, 0, NULL, NULL),
	('totals', 'earlier', '{}', 0, NULL, 0, 0, NULL, NULL),
	('totals', 'earlier-club', '{}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in adec9445-f9b9-437e-9df0-06cd0683cb93', '{"kind": "sign-in", "link": "adec9445-f9b9-437e-9df0-06cd0683cb93"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 06de19e4-ad53-4c99-8f03-f333d3b2b1da', '{"kind": "sign-in", "link": "06de19e4-ad53-4c99-8f03-f333d3b2b1da"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'receipt 0000000DR0003 buyer-c60a0f67592655cf5b4bd68c', '{"kind": "receipt", "sale": "earlier-club", "user": "buyer-c60a0f67592655cf5b4bd68c", "order": "0000000DR0003"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'change b8e090ae-678c-462c-ae9c-e8891627377f', '{"kind": "change", "change": "fb2447efad49a860f0f61f0c11c56414", "occasion": "b8e090ae-678c-462c-ae9c-e8891627377f"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'refunded re_8c47c246f7ac8365a02a38a9', '{"kind": "refunded", "sale": "earlier-club", "user": "buyer-c60a0f67592655cf5b4bd68c", "order": "0000000DR0003", "amount": 12000, "refund": "re_8c47c246f7ac8365a02a38a9", "accepted": true}', 3, NULL, 0, 0, NULL, NULL);
INSERT INTO checkout.links VALUES
	('dbd9f8ee-6457-4dde-a4cc-b7a378050da4', 'owner@shop.example', NULL, 'en', 'staff owner@shop.example', '127.0.0.1', '2027-01-04 06:24:55.016957+00', '2027-01-04 07:24:55.016957+00', true, '2027-01-04 06:24:55.252673+00'),
	('d6988887-8cac-446d-84f6-948d7c869248', 'help@shop.example', NULL, 'en', 'staff help@shop.example', '127.0.0.1', '2027-01-04 06:24:55.276922+00', '2027-01-04 07:24:55.456959+00', true, '2027-01-04 06:24:55.325035+00'),
	('5abe2c54-177e-4e13-a116-ecb6ba1e8413', 'lager@shop.example', NULL, 'en', 'staff lager@shop.example', '127.0.0.1', '2027-01-04 06:24:55.33513+00', '2027-01-04 07:24:55.528868+00', true, '2027-01-04 06:24:55.356681+00'),
	('fad9d6f1-b55c-4116-9dd3-75739c5b0703', 'max@mail.example', 'earlier', 'en', 'max@mail.example', '127.0.0.1', '2027-01-04 06:24:55.784015+00', '2027-01-04 07:24:55.987377+00', true, '2027-01-04 06:24:55.879498+00'),
	('f9f78af0-fdec-4592-bbf5-bb2a5dd3b47f', 'ada@mail.example', 'earlier', 'en', 'ada@mail.example', '127.0.0.1', '2027-01-04 06:24:58.310158+00', '2027-01-04 07:24:58.310158+00', true, '2027-01-04 06:24:58.514158+00'),
	('60c136ab-7aac-4247-a3a4-51c43ca98b96', 'rex+1@mail.example', 'earlier', 'de', 'rex+@mail.example', '127.0.0.1', '2027-01-04 06:24:59.634672+00', '2027-01-04 07:24:59.634672+00', true, '2027-01-04 06:24:59.662128+00'),
	('49795a6e-5f24-4ee6-8f54-b45c028b79e7', 'rex+2@mail.example', 'earlier', 'en', 'rex+@mail.example', '127.0.0.1', '2027-01-04 06:25:00.062742+00', '2027-01-04 07:25:00.097716+00', true, '2027-01-04 06:25:00.08135+00'),
	('dc2cde7c-bd7e-4d5e-bdc0-9a93662905c3', 'lin@mail.example', 'earlier', 'zh', 'lin@mail.example', '127.0.0.1', '2027-01-04 06:25:00.935616+00', '2027-01-04 07:25:00.935616+00', true, '2027-01-04 06:25:00.962824+00'),
	('01e08ed2-6053-4c3c-a152-7313c6064ae3', 'joe@mail.example', 'earlier', 'en', 'joe@mail.example', '127.0.0.1', '2027-01-04 06:25:03.56367+00', '2027-01-04 07:25:03.56367+00', true, '2027-01-04 06:25:03.589746+00'),
	('0647768a-1927-4a18-be32-664a8a9ccff1', 'zoe@mail.example', 'drop-8e7835794e', 'en', 'zoe@mail.example', '127.0.0.1', '2027-01-04 06:25:07.411677+00', '2027-01-04 07:25:07.411677+00', true, '2027-01-04 06:25:07.434809+00'),
	('a6c609fe-98fc-48fa-b37e-d21b15ad116c', 'zoe@mail.example', 'drop-8e7835794e', 'en', NULL, NULL, '2027-01-04 06:25:08.383733+00', '2027-01-05 06:25:08.281+00', false, NULL),
	('adec9445-f9b9-437e-9df0-06cd0683cb93', 'lin@mail.example', 'earlier-club', 'zh', 'lin@mail.example', '127.0.0.1', '2027-01-04 06:25:09.626196+00', '2027-01-04 07:25:09.626196+00', true, '2027-01-04 06:25:09.650405+00'),
	('06de19e4-ad53-4c99-8f03-f333d3b2b1da', 'kim@mail.example', 'earlier-club', 'en', 'kim@mail.example', '127.0.0.1', '2027-01-04 06:25:09.674594+00', '2027-01-04 07:25:09.693818+00', true, '2027-01-04 06:25:09.698849+00');
INSERT INTO checkout.member_grants VALUES
	(1, 'buyer-10fb00ac63b2fa6f1c0c5cb6', false),
	(1, 'buyer-c60a0f67592655cf5b4bd68c', false);
INSERT INTO checkout.member_lists OVERRIDING SYSTEM VALUE VALUES
	(1, 'earlier-club', '2027-01-04 06:25:10.516733+00');
INSERT INTO checkout.members VALUES
	('kim@mail.example', '{1}'),
	('uma@mail.example', '{1}');
INSERT INTO checkout.parcels VALUES
	('91883fbb-bece-4c42-888e-af5e6875ddd6', '00000003R0001', 'buyer-ed600cfb0ac0adbd9e4a4ebe', '1Z999AA1', 'UPS');
INSERT INTO checkout.pictures VALUES
	('upload-eaa4a94ea300e0d2c775968cbe42f0b5.png', '\x89504e470d0a1a0a0000000d49484452000000010000000108000000003a7e9b550000000a49444154789c636000000002000148afa4710000000049454e44ae426082');
INSERT INTO checkout.refunds VALUES
	('cs_live_af36b22fb51c5b9eedff97da', 're_093c81cb47df06df0a15835b', 1, 'sent', 500, 0),
	('cs_live_655f1dcc38a38fbb4fa2ed44', '0 2027-01-04T06:25:00.313Z', 1, 'recorded', 3000, 0),
	('cs_live_655f1dcc38a38fbb4fa2ed44', 're_0be8f212a347fa91527d91a2', 2, 'failed', 3000, 3000),
	('cs_live_479891d3b838667dfe03857e', '0 2027-01-04T06:25:10.879Z', 1, 'recorded', 12000, 0),
	('cs_live_479891d3b838667dfe03857e', 're_8c47c246f7ac8365a02a38a9', 2, 'sent', 12000, 0);
INSERT INTO checkout.sessions VALUES
	('cs_live_e9371727c8bdc9f57ede86b4', '00000002G0001', 'earlier', 'buyer-5dba8da29f2f95da7ae97381', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "version": 1, "taxAdded": false}', 'paid', 'pi_27888c8f7aed6f16bf9ed585', 0, NULL, NULL, '2027-01-04 06:24:56.010202+00', 'http://127.0.0.1:45903/c/pay/cs_live_e9371727c8bdc9f57ede86b4', 'paid', '{}', '{}', NULL, NULL, NULL, 0, 0, NULL, NULL),
	('cs_live_af36b22fb51c5b9eedff97da', '00000003R0001', 'earlier', 'buyer-ed600cfb0ac0adbd9e4a4ebe', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "version": 1, "taxAdded": false}', 'paid', 'pi_68947c888af4bb8c9fd3a124', 0, '2027-01-04 06:24:59.439862+00', 'partly refunded at Stripe', '2027-01-04 06:24:58.585735+00', 'http://127.0.0.1:45903/c/pay/cs_live_af36b22fb51c5b9eedff97da', 'paid', '{"re_093c81cb47df06df0a15835b partly refunded at Stripe"}', '{}', '{"total": 500, "reason": "refund", "disputed": 0, "refundIds": ["re_093c81cb47df06df0a15835b"]}', NULL, '{"ids": [], "amount": 0}', 0, 0, NULL, NULL),
	('cs_live_655f1dcc38a38fbb4fa2ed44', '0000000540002', 'earlier', 'buyer-b64322439e91f6b8b178fd1b', '{"amount": 12000, "extras": [], "labels": {"tax": "Steuer", "delivery": "Versand", "discount": "Rabatt"}, "version": 1, "taxAdded": false}', 'paid', 'pi_907b6917a30e420b64f02979', 0, '2027-01-04 06:25:00.715095+00', 'a refund has failed', '2027-01-04 06:24:59.71524+00', 'http://127.0.0.1:45903/c/pay/cs_live_655f1dcc38a38fbb4fa2ed44', 'paid', '{"re_0be8f212a347fa91527d91a2 a refund has failed"}', '{}', '{"total": 0, "reason": "refund", "disputed": 0, "refundIds": ["re_0be8f212a347fa91527d91a2"]}', NULL, '{"ids": [], "amount": 0}', 3000, 0, 'failed', NULL),
	('cs_live_492da97ba4c3116029e39333', '00000006R0001', 'earlier', 'buyer-10fb00ac63b2fa6f1c0c5cb6', '{"amount": 12000, "extras": [], "labels": {"tax": "税费", "delivery": "运费", "discount": "折扣"}, "version": 1, "taxAdded": false}', 'paid', 'pi_a8ea3581990ac166e942b500', 0, '2027-01-04 06:25:01.443089+00', 'the payment is disputed', '2027-01-04 06:25:01.009269+00', 'http://127.0.0.1:45903/c/pay/cs_live_492da97ba4c3116029e39333', 'paid', '{"du_72f3c3be7503840ec2c6015c the payment is disputed"}', '{}', '{"total": 12000, "reason": "chargeback", "disputed": 12000, "refundIds": []}', NULL, '{"ids": [], "amount": 0}', 0, 0, NULL, NULL),
	('cs_live_155271b0183027165343328d', '0000000BVR000', 'drop-8e7835794e', 'buyer-d42cd1e170f08e228c07dd1b', '{"amount": 12900, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "version": 1, "taxAdded": false}', 'paid', 'pi_07b652e09a2e73a0c54447b2', 0, NULL, NULL, '2027-01-04 06:25:08.638378+00', 'http://127.0.0.1:45903/c/pay/cs_live_155271b0183027165343328d', 'paid', '{}', '{}', NULL, NULL, NULL, 0, 0, NULL, NULL),
	('cs_live_6fd77b83775b2121228ff5ee', '00000007R0001', 'earlier', 'buyer-4b95e5d31099317fd4a0728e', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "version": 1, "taxAdded": false}', 'paid', 'pi_14beda62c56342abfb2de78c', 0, NULL, NULL, '2027-01-04 06:25:01.684164+00', 'http://127.0.0.1:45903/c/pay/cs_live_6fd77b83775b2121228ff5ee', 'paid', '{}', '{}', NULL, NULL, NULL, 0, 0, NULL, NULL),
	('cs_live_9dafc401cc79fcc05aa7b753', '00000008W0003', 'earlier', 'buyer-4a647dfe8c98bffc166115c9', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "version": 1, "taxAdded": false}', 'open', NULL, 0, NULL, NULL, '2027-01-04 06:25:03.650529+00', 'http://127.0.0.1:45903/c/pay/cs_live_9dafc401cc79fcc05aa7b753', NULL, '{}', '{}', NULL, NULL, NULL, 0, 0, NULL, NULL),
	('cs_live_479891d3b838667dfe03857e', '0000000DR0003', 'earlier-club', 'buyer-c60a0f67592655cf5b4bd68c', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "version": 1, "taxAdded": false}', 'paid', 'pi_d027812dd8f2a0d9b336a1e9', 0, '2027-01-04 06:25:11.005114+00', NULL, '2027-01-04 06:25:09.751138+00', 'http://127.0.0.1:45903/c/pay/cs_live_479891d3b838667dfe03857e', 'paid', '{}', '{}', '{"total": 12000, "reason": "refund", "disputed": 0, "refundIds": ["re_8c47c246f7ac8365a02a38a9"]}', NULL, '{"ids": [], "amount": 0}', 0, 0, NULL, '0 2027-01-04T06:25:10.879Z');
INSERT INTO checkout.shipments VALUES
	('00000003R0001', '2027-01-04 06:24:59.060414+00'),
	('00000007R0001', '2027-01-04 06:25:02.148079+00');
INSERT INTO checkout.totals VALUES
	('drop-8e7835794e', 0, '{"sold": 1, "revenue": {"EUR": 12900}}', '2027-01-04 06:25:11.257+00', '4,false,1,0'),
	('earlier', 4, '{"sold": 4, "revenue": {"EUR": 47500}}', '2027-01-04 06:25:11.26+00', '1,false,5,4'),
	('earlier-club', 1, '{"sold": 0, "revenue": {"EUR": 0}}', '2027-01-04 06:25:11.287+00', '3,false,1,1');
INSERT INTO checkout.waits VALUES
	('00000002G0001', 'earlier', 'buyer-5dba8da29f2f95da7ae97381', 'ended', 1, '2027-01-04 06:24:55.949+00', '2027-01-04 06:39:55.932+00', true),
	('00000003R0001', 'earlier', 'buyer-ed600cfb0ac0adbd9e4a4ebe', 'ended', 1, '2027-01-04 06:24:58.534+00', '2027-01-04 06:39:58.524+00', true),
	('0000000540002', 'earlier', 'buyer-b64322439e91f6b8b178fd1b', 'ended', 1, '2027-01-04 06:24:59.68+00', '2027-01-04 06:39:59.672+00', true),
	('00000006R0001', 'earlier', 'buyer-10fb00ac63b2fa6f1c0c5cb6', 'ended', 1, '2027-01-04 06:25:00.982+00', '2027-01-04 06:40:00.971+00', true),
	('00000008W0003', 'earlier', 'buyer-4a647dfe8c98bffc166115c9', 'ended', 1, '2027-01-04 06:25:03.61+00', '2027-01-04 06:40:03.6+00', true),
	('0000000BVR000', 'drop-8e7835794e', 'buyer-d42cd1e170f08e228c07dd1b', 'ended', 1, '2027-01-04 06:25:08.615+00', '2027-01-05 06:25:08.281+00', true),
	('0000000DR0003', 'earlier-club', 'buyer-c60a0f67592655cf5b4bd68c', 'ended', 1, '2027-01-04 06:25:09.724+00', '2027-01-04 06:40:09.714+00', true);
SELECT pg_catalog.setval('checkout.addresses_id_seq', 25, true);
SELECT pg_catalog.setval('checkout.member_lists_id_seq', 2, true);
ALTER TABLE ONLY checkout.actions
    ADD CONSTRAINT actions_pkey PRIMARY KEY (id);
ALTER TABLE ONLY checkout.addresses
    ADD CONSTRAINT addresses_pkey PRIMARY KEY (id);
ALTER TABLE ONLY checkout.addresses
    ADD CONSTRAINT addresses_session_id_key UNIQUE (session_id);
ALTER TABLE ONLY checkout.article_numbers
    ADD CONSTRAINT article_numbers_pkey PRIMARY KEY (sku);
ALTER TABLE ONLY checkout.automatic_draws
    ADD CONSTRAINT automatic_draws_pkey PRIMARY KEY (sale_id);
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
ALTER TABLE ONLY checkout.totals
    ADD CONSTRAINT totals_pkey PRIMARY KEY (sale_id);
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

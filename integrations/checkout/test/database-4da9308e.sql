-- pg_dump of a database that release 0.7.0 wrote during a small sale. This file never changes.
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
    shipped_at timestamp with time zone DEFAULT now() NOT NULL,
    needs_webhook boolean DEFAULT false NOT NULL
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
	('904df90b-f390-4d27-9ffa-ddf5bbe79cca', '2027-01-06 06:20:44.057279+00', 'lager@shop.example', '0000000400002', 'Marked 0000000400002 as shipped', NULL, true),
	('5a5f1ded1aa22f24fe65b62c4f6d15af', '2027-01-06 06:20:45.251748+00', 'help@shop.example', '0000000400002', 'Recorded a refund of 120.00 EUR, 1 × earlier-42, restocked', NULL, true),
	('5874a21a-19a4-470a-b61c-59a4bce636b6', '2027-01-06 06:20:46.661421+00', 'lager@shop.example', '00000005R0003', 'Marked 00000005R0003 as shipped', NULL, true),
	('c7115127-684b-414f-9f4b-d595f0a1efaf', '2027-01-06 06:20:47.277592+00', 'lager@shop.example', '00000005R0003', 'Marked 00000005R0003 as not shipped', NULL, true),
	('7534d9d2c7a4cf57a3a32391cffd03f0', '2027-01-06 06:20:47.84822+00', 'help@shop.example', '00000005R0003', 'Changed 1 × earlier-42 to earlier-43', NULL, true),
	('c4fd8fcd-4129-4662-85ae-9cdc62464c3f', '2027-01-06 06:20:49.15173+00', 'lager@shop.example', '00000007W0002', 'Marked 00000007W0002 as shipped', NULL, true),
	('ea5ec95f33828122caa7eadbe0024cc4', '2027-01-06 06:20:56.943115+00', 'owner@shop.example', NULL, 'Created the draft
S: 10 at 129.00 EUR
M: 20 at 129.00 EUR', 'drop-8492d2ae5b', true),
	('198db6a76c20d5057138ec62cfdd3f3e', '2027-01-06 06:20:57.952385+00', 'owner@shop.example', NULL, 'Edited the drop
S: article number RUN-S', 'drop-8492d2ae5b', true),
	('d44282fd8beacbe82967d310b2f4cbc5', '2027-01-06 06:20:58.915559+00', 'owner@shop.example', NULL, 'Published the drop', 'drop-8492d2ae5b', true),
	('283695ed0092892bd2dd8ef96a5bf3f9', '2027-01-06 06:21:02.460484+00', 'owner@shop.example', NULL, 'Changed the members'' list: 2 added, 0 removed', 'earlier-club', true),
	('d724cc919cd670a90a2879b9a54c18d9', '2027-01-06 06:21:05.255162+00', 'owner@shop.example', NULL, 'Called the drop off
Refunds of shipped orders were not requested.', 'earlier-club', true),
	('0280bcda-3283-431b-81d6-23030aba009a', '2027-01-06 06:21:09.593138+00', 'lager@shop.example', '0000000J80000', 'Marked 0000000J80000 as shipped', NULL, true);
INSERT INTO checkout.addresses OVERRIDING SYSTEM VALUE VALUES
	('cs_live_c984abf08cca1335edc8cd67', 'buyer-7ee7bbdfe15dba9851a05b2f', '{"city": "Köln", "name": "Erika Mustermann", "line1": "Heidestraße 17", "line2": null, "state": null, "country": "DE", "delivery": null, "postal_code": "51147"}', 1, NULL, NULL, 'erika mustermann', 'jm-M03qw-cMD6_tcicHY4f'),
	('cs_live_ed62a3c308d5578cb793824f', 'buyer-089bbe6c718de6773a6f67eb', '{"city": "Köln", "name": "Erika Mustermann", "line1": "Heidestraße 17", "line2": null, "state": null, "country": "DE", "delivery": null, "postal_code": "51147"}', 6, NULL, NULL, 'erika mustermann', 'jm-M03qw-cMD6_tcicHY4f'),
	('cs_live_707df1465ac2e6a69dfa23d8', 'buyer-9752e70566f665c2dc88bff5', '{"city": "Köln", "name": "Erika Mustermann", "line1": "Heidestraße 17", "line2": null, "state": null, "country": "DE", "delivery": null, "postal_code": "51147"}', 11, NULL, NULL, 'erika mustermann', 'jm-M03qw-cMD6_tcicHY4f'),
	('cs_live_5d0749b65d3e28246dfce445', 'buyer-9d7488799bc59aa893592274', '{"city": "Köln", "name": "Erika Mustermann", "line1": "Heidestraße 17", "line2": null, "state": null, "country": "DE", "delivery": null, "postal_code": "51147"}', 15, NULL, NULL, 'erika mustermann', 'jm-M03qw-cMD6_tcicHY4f');
INSERT INTO checkout.article_numbers VALUES
	('drop-8492d2ae5b-s-fea30b43', 'RUN-S');
INSERT INTO checkout.automatic_draws VALUES
	('drop-8492d2ae5b', false, NULL);
INSERT INTO checkout.buyers VALUES
	('buyer-cf3ecc64e81fd1545f57d29d', 'owner@shop.example', 'en', '2027-01-06 06:20:42.342195+00', 'owner@shop.example', NULL),
	('buyer-962aa12eab626f64ac03faac', 'help@shop.example', 'en', '2027-01-06 06:20:42.412666+00', 'help@shop.example', NULL),
	('buyer-21e62800933dc10cc5bbbe54', 'lager@shop.example', 'en', '2027-01-06 06:20:42.482962+00', 'lager@shop.example', NULL),
	('buyer-7ee7bbdfe15dba9851a05b2f', 'ada@mail.example', 'en', '2027-01-06 06:20:42.785569+00', 'ada@mail.example', NULL),
	('buyer-089bbe6c718de6773a6f67eb', 'rex+1@mail.example', 'de', '2027-01-06 06:20:45.46711+00', 'rex@mail.example', NULL),
	('buyer-32b043e7efb4d6353a287787', 'max@mail.example', 'en', '2027-01-06 06:20:56.517766+00', 'max@mail.example', NULL),
	('buyer-9752e70566f665c2dc88bff5', 'kim@mail.example', 'en', '2027-01-06 06:21:03.587183+00', 'kim@mail.example', NULL),
	('buyer-9d7488799bc59aa893592274', 'lin@mail.example', 'zh', '2027-01-06 06:21:08.410146+00', 'lin@mail.example', NULL);
INSERT INTO checkout.call_offs VALUES
	('earlier-club', 'The delivery was damaged.', false);
INSERT INTO checkout.erasures VALUES
	('\xc36b235e3c9094276f67850017a8df2cbfc81e147938b188cbe173cb6178a891', '2027-01-06 06:20:56.312132+00');
INSERT INTO checkout.installation VALUES
	('97e8d5c1-8591-4719-abee-c53e6eb9eecb', 14);
INSERT INTO checkout.jobs VALUES
	('draw-scan', 'all', '{}', 0, '2027-01-06 06:35:42.042833+00', 0, 0, NULL, NULL),
	('catch-up', '2026-12-07T00:00:00.000Z', '{"scanned_at": "2027-01-06T06:20:41.958Z"}', 0, NULL, 0, 0, NULL, NULL),
	('shipment-scan', 'all', '{}', 0, '2027-01-06 06:21:42.109396+00', 0, 0, NULL, NULL),
	('mail', 'sign-in 53415ccb-cfee-432e-8f0a-b64194970dc3', '{"kind": "sign-in", "link": "53415ccb-cfee-432e-8f0a-b64194970dc3"}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in ebacc621-b29f-4f44-9d6e-4263ae5a0811', '{"kind": "sign-in", "link": "ebacc621-b29f-4f44-9d6e-4263ae5a0811"}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in dbb3488f-75fb-4df5-821f-a42c8ea38ede', '{"kind": "sign-in", "link": "dbb3488f-75fb-4df5-821f-a42c8ea38ede"}', 0, NULL, 0, 0, NULL, NULL),
	('entries', 'earlier', '{}', 0, NULL, 0, 0, NULL, NULL),
	('make-draw', 'earlier', '{}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 2d7c5022-e98d-4a9a-8fc4-0d6248a6ecc6', '{"kind": "sign-in", "link": "2d7c5022-e98d-4a9a-8fc4-0d6248a6ecc6"}', 1, NULL, 0, 0, NULL, NULL),
	('session', '0000000400002', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '0000000400002', '{}', 0, '2027-01-06 06:34:13.096857+00', 1, 0, NULL, NULL),
	('mail', 'receipt 0000000400002 buyer-7ee7bbdfe15dba9851a05b2f', '{"kind": "receipt", "sale": "earlier", "user": "buyer-7ee7bbdfe15dba9851a05b2f", "order": "0000000400002"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'shipped 0000000400002 056cac9b-29ce-4a77-836d-9bc487fe5073', '{"kind": "shipped", "sale": "earlier", "user": "buyer-7ee7bbdfe15dba9851a05b2f", "order": "0000000400002", "parcel": "056cac9b-29ce-4a77-836d-9bc487fe5073"}', 3, NULL, 0, 0, NULL, NULL),
	('shipment', '0000000400002', '{}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 33ee67a7-23ed-41bd-afae-87444405ff00', '{"kind": "sign-in", "link": "33ee67a7-23ed-41bd-afae-87444405ff00"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'refunded re_90a2c578e9185c83b8bf2425', '{"kind": "refunded", "sale": "earlier", "user": "buyer-7ee7bbdfe15dba9851a05b2f", "order": "0000000400002", "amount": 12000, "refund": "re_90a2c578e9185c83b8bf2425", "accepted": true}', 3, NULL, 0, 0, NULL, NULL),
	('session', '00000005R0003', '{}', 0, NULL, 0, 0, NULL, NULL),
	('payment', 'cs_live_c984abf08cca1335edc8cd67', '{}', 0, '2027-01-06 07:20:46.093297+00', 5, 0, NULL, NULL),
	('deadline', '00000005R0003', '{}', 0, '2027-01-06 06:34:15.874415+00', 1, 0, NULL, NULL),
	('mail', 'receipt 00000005R0003 buyer-089bbe6c718de6773a6f67eb', '{"kind": "receipt", "sale": "earlier", "user": "buyer-089bbe6c718de6773a6f67eb", "order": "00000005R0003"}', 2, NULL, 0, 0, NULL, NULL),
	('shipment', '00000005R0003', '{}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'shipped 00000005R0003 93f3e9e7-1029-4c22-959d-3415858df2a6', '{"kind": "shipped", "sale": "earlier", "user": "buyer-089bbe6c718de6773a6f67eb", "order": "00000005R0003", "parcel": "93f3e9e7-1029-4c22-959d-3415858df2a6"}', 3, NULL, 0, 0, NULL, NULL),
	('shipment', '00000005R0003 undone', '{}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'handed-over 00000005R0003 buyer-089bbe6c718de6773a6f67eb', '{"kind": "handed-over", "sale": "earlier", "user": "buyer-089bbe6c718de6773a6f67eb", "order": "00000005R0003"}', 2, NULL, 0, 0, NULL, NULL),
	('payment', 'cs_live_ed62a3c308d5578cb793824f', '{}', 0, '2027-01-06 07:20:48.176455+00', 3, 0, NULL, NULL),
	('mail', 'exchanged 00000007M0003 buyer-089bbe6c718de6773a6f67eb', '{"kind": "exchanged", "sale": "earlier", "user": "buyer-089bbe6c718de6773a6f67eb", "order": "00000007M0003"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 77ac6134-8f02-4547-af4e-5ed8158ff3f0', '{"kind": "sign-in", "link": "77ac6134-8f02-4547-af4e-5ed8158ff3f0"}', 1, NULL, 0, 0, NULL, NULL),
	('session', '00000007W0002', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '00000007W0002', '{}', 0, '2027-01-06 06:34:18.366676+00', 1, 0, NULL, NULL),
	('payment', 'cs_live_03c132ac53be0d0844d7680b', '{}', 0, '2027-01-06 07:20:48.677632+00', 2, 0, NULL, NULL),
	('mail', 'receipt 00000007W0002 buyer-938c0cae68c10713bd7364db', '{"kind": "receipt", "sale": "earlier", "user": "buyer-938c0cae68c10713bd7364db", "order": "00000007W0002"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'shipped 00000007W0002 c29264b1-8041-476b-acd3-699889c3b9f1', '{"kind": "shipped", "sale": "earlier", "user": "buyer-938c0cae68c10713bd7364db", "order": "00000007W0002", "parcel": "c29264b1-8041-476b-acd3-699889c3b9f1"}', 3, NULL, 0, 0, NULL, NULL),
	('shipment', '00000007W0002', '{}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 4168ee10-9789-4fd7-bbc8-b43442306e72', '{"kind": "sign-in", "link": "4168ee10-9789-4fd7-bbc8-b43442306e72"}', 1, NULL, 0, 0, NULL, NULL),
	('deadline', '0000000B80003', '{}', 0, '2027-01-06 06:35:26.537311+00', 0, 0, NULL, NULL),
	('payment', 'cs_live_b944baa86d2970efdfe3e897', '{}', 0, '2027-01-06 06:35:56.600061+00', 0, 0, NULL, NULL),
	('session', '0000000B80003', '{}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'change 861ac5e3-a83b-49bf-973c-b55a9b358c95', '{"kind": "change", "change": "ea5ec95f33828122caa7eadbe0024cc4", "occasion": "861ac5e3-a83b-49bf-973c-b55a9b358c95"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'change 51e3df61-2755-42d7-ba75-3335440839e6', '{"kind": "change", "change": "198db6a76c20d5057138ec62cfdd3f3e", "occasion": "51e3df61-2755-42d7-ba75-3335440839e6"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'change 07df34c6-34e0-4c7f-a669-00f178f8aaac', '{"kind": "change", "change": "d44282fd8beacbe82967d310b2f4cbc5", "occasion": "07df34c6-34e0-4c7f-a669-00f178f8aaac"}', 1, NULL, 0, 0, NULL, NULL),
	('entries', 'drop-8492d2ae5b', '{}', 0, '2027-01-06 06:21:14.66335+00', 1, 0, NULL, NULL),
	('make-draw', 'drop-8492d2ae5b', '{}', 0, '2099-06-01 17:59:50.002716+00', 2, 0, NULL, NULL),
	('mail', 'change 36528657-ff1b-4554-b3ec-3430224cb2aa', '{"kind": "change", "change": "283695ed0092892bd2dd8ef96a5bf3f9", "occasion": "36528657-ff1b-4554-b3ec-3430224cb2aa"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in d22b677b-e99a-4ff8-aa30-7714d3571706', '{"kind": "sign-in", "link": "d22b677b-e99a-4ff8-aa30-7714d3571706"}', 1, NULL, 0, 0, NULL, NULL),
	('session', '0000000FG0003', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '0000000FG0003', '{}', 0, '2027-01-06 06:34:33.701773+00', 1, 0, NULL, NULL),
	('mail', 'receipt 0000000FG0003 buyer-9752e70566f665c2dc88bff5', '{"kind": "receipt", "sale": "earlier-club", "user": "buyer-9752e70566f665c2dc88bff5", "order": "0000000FG0003"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'change 99c6d950-0a2c-4b77-bc28-a0b627d71fd1', '{"kind": "change", "change": "d724cc919cd670a90a2879b9a54c18d9", "occasion": "99c6d950-0a2c-4b77-bc28-a0b627d71fd1"}', 1, NULL, 0, 0, NULL, NULL),
	('call-off', 'earlier-club', '{}', 0, NULL, 0, 0, NULL, NULL),
	('members', 'earlier-club', '{}', 0, '2027-01-06 06:22:05.815218+00', 2, 0, NULL, NULL),
	('entries', 'earlier-club', '{}', 0, NULL, 2, 0, NULL, NULL),
	('undo', '0000000FG0003 earlier-club', '{}', 0, NULL, 0, 0, NULL, NULL),
	('make-draw', 'earlier-club', '{}', 0, NULL, 2, 0, NULL, NULL),
	('payment', 'cs_live_707df1465ac2e6a69dfa23d8', '{}', 100, '2027-01-06 07:21:06.726734+00', 5, 0, NULL, NULL),
	('totals', 'earlier', '{}', 0, NULL, 0, 0, NULL, NULL),
	('mail', 'called-off earlier-club buyer-9752e70566f665c2dc88bff5', '{"kind": "called-off", "sale": "earlier-club", "user": "buyer-9752e70566f665c2dc88bff5"}', 3, NULL, 0, 0, NULL, NULL),
	('payment', 'cs_live_5d0749b65d3e28246dfce445', '{}', 0, '2027-01-06 07:21:08.940919+00', 2, 0, NULL, NULL),
	('mail', 'refunded re_f7ed8851ce026a679fb02555', '{"kind": "refunded", "sale": "earlier-club", "user": "buyer-9752e70566f665c2dc88bff5", "order": "0000000FG0003", "amount": 12000, "refund": "re_f7ed8851ce026a679fb02555", "accepted": true}', 3, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 735bc5af-3455-4704-9aa6-c06302c66ffe', '{"kind": "sign-in", "link": "735bc5af-3455-4704-9aa6-c06302c66ffe"}', 1, NULL, 0, 0, NULL, NULL),
	('session', '0000000J80000', '{}', 0, NULL, 0, 0, NULL, NULL),
	('deadline', '0000000J80000', '{}', 0, '2027-01-06 06:34:38.57697+00', 1, 0, NULL, NULL),
	('mail', 'receipt 0000000J80000 buyer-9d7488799bc59aa893592274', '{"kind": "receipt", "sale": "earlier", "user": "buyer-9d7488799bc59aa893592274", "order": "0000000J80000"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'shipped 0000000J80000 79ed9488-5507-4416-b3b1-0ed899f7b9f8', '{"kind": "shipped", "sale": "earlier", "user": "buyer-9d7488799bc59aa893592274", "order": "0000000J80000", "parcel": "79ed9488-5507-4416-b3b1-0ed899f7b9f8"}', 3, NULL, 0, 0, NULL, NULL),
	('shipment', '0000000J80000', '{}', 0, '2027-01-06 06:36:09.754827+00', 0, 0, NULL, NULL);
INSERT INTO checkout.links VALUES
	('53415ccb-cfee-432e-8f0a-b64194970dc3', 'owner@shop.example', NULL, 'en', 'staff owner@shop.example', '127.0.0.1', '2027-01-06 06:20:41.900125+00', '2027-01-06 07:20:41.900125+00', true, '2027-01-06 06:20:42.342195+00'),
	('ebacc621-b29f-4f44-9d6e-4263ae5a0811', 'help@shop.example', NULL, 'en', 'staff help@shop.example', '127.0.0.1', '2027-01-06 06:20:42.370683+00', '2027-01-06 07:20:42.627075+00', true, '2027-01-06 06:20:42.412666+00'),
	('dbb3488f-75fb-4df5-821f-a42c8ea38ede', 'lager@shop.example', NULL, 'en', 'staff lager@shop.example', '127.0.0.1', '2027-01-06 06:20:42.421364+00', '2027-01-06 07:20:42.693572+00', true, '2027-01-06 06:20:42.482962+00'),
	('2d7c5022-e98d-4a9a-8fc4-0d6248a6ecc6', 'ada@mail.example', 'earlier', 'en', 'ada@mail.example', '127.0.0.1', '2027-01-06 06:20:42.645926+00', '2027-01-06 07:20:42.938428+00', true, '2027-01-06 06:20:42.785569+00'),
	('33ee67a7-23ed-41bd-afae-87444405ff00', 'rex+1@mail.example', 'earlier', 'de', 'rex+@mail.example', '127.0.0.1', '2027-01-06 06:20:45.39186+00', '2027-01-06 07:20:45.39186+00', true, '2027-01-06 06:20:45.46711+00'),
	('4168ee10-9789-4fd7-bbc8-b43442306e72', 'max@mail.example', 'earlier', 'en', 'max@mail.example', '127.0.0.1', '2027-01-06 06:20:56.466349+00', '2027-01-06 07:20:56.466349+00', true, '2027-01-06 06:20:56.517766+00'),
	('d22b677b-e99a-4ff8-aa30-7714d3571706', 'kim@mail.example', 'earlier-club', 'en', 'kim@mail.example', '127.0.0.1', '2027-01-06 06:21:03.509901+00', '2027-01-06 07:21:03.509901+00', true, '2027-01-06 06:21:03.587183+00'),
	('735bc5af-3455-4704-9aa6-c06302c66ffe', 'lin@mail.example', 'earlier', 'zh', 'lin@mail.example', '127.0.0.1', '2027-01-06 06:21:08.303051+00', '2027-01-06 07:21:08.303051+00', true, '2027-01-06 06:21:08.410146+00');
INSERT INTO checkout.member_grants VALUES
	(1, 'buyer-9752e70566f665c2dc88bff5', false);
INSERT INTO checkout.member_lists OVERRIDING SYSTEM VALUE VALUES
	(1, 'earlier-club', '2027-01-06 06:21:02.505833+00');
INSERT INTO checkout.members VALUES
	('kim@mail.example', '{1}'),
	('uma@mail.example', '{1}');
INSERT INTO checkout.parcels VALUES
	('056cac9b-29ce-4a77-836d-9bc487fe5073', '0000000400002', 'buyer-7ee7bbdfe15dba9851a05b2f', '1Z999AA1', ''),
	('79ed9488-5507-4416-b3b1-0ed899f7b9f8', '0000000J80000', 'buyer-9d7488799bc59aa893592274', '', '');
INSERT INTO checkout.pictures VALUES
	('upload-eaa4a94ea300e0d2c775968cbe42f0b5.png', '\x89504e470d0a1a0a0000000d49484452000000010000000108000000003a7e9b550000000a49444154789c636000000002000148afa4710000000049454e44ae426082');
INSERT INTO checkout.refunds VALUES
	('cs_live_c984abf08cca1335edc8cd67', '0 2027-01-06T06:20:45.252Z', 1, 'recorded', 12000, 0),
	('cs_live_c984abf08cca1335edc8cd67', 're_90a2c578e9185c83b8bf2425', 2, 'sent', 12000, 0),
	('cs_live_707df1465ac2e6a69dfa23d8', '0 2027-01-06T06:21:05.738Z', 1, 'recorded', 12000, 0),
	('cs_live_707df1465ac2e6a69dfa23d8', 're_f7ed8851ce026a679fb02555', 2, 'sent', 12000, 0);
INSERT INTO checkout.sessions VALUES
	('cs_live_5d0749b65d3e28246dfce445', '0000000J80000', 'earlier', 'buyer-9d7488799bc59aa893592274', '{"amount": 12000, "extras": [], "labels": {"tax": "税费", "delivery": "运费", "discount": "折扣"}, "version": 1, "taxAdded": false}', 'paid', 'pi_cc47f5de8f7a7b15ed229a21', 0, NULL, NULL, '2027-01-06 06:21:08.60084+00', 'http://127.0.0.1:34413/c/pay/cs_live_5d0749b65d3e28246dfce445', 'paid', '{}', '{}', NULL, NULL, NULL, 0, 0, NULL, NULL),
	('cs_live_ed62a3c308d5578cb793824f', '00000005R0003', 'earlier', 'buyer-089bbe6c718de6773a6f67eb', '{"amount": 12000, "extras": [], "labels": {"tax": "Steuer", "delivery": "Versand", "discount": "Rabatt"}, "version": 1, "taxAdded": false}', 'paid', 'pi_f731e412616020e65690f3b1', 0, NULL, NULL, '2027-01-06 06:20:45.962528+00', 'http://127.0.0.1:34413/c/pay/cs_live_ed62a3c308d5578cb793824f', 'paid', '{}', '{}', NULL, NULL, NULL, 0, 0, NULL, NULL),
	('cs_live_03c132ac53be0d0844d7680b', '00000007W0002', 'earlier', 'buyer-938c0cae68c10713bd7364db', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "version": 1, "taxAdded": false}', 'paid', 'pi_4f6a66c35a681fcfc842d313', 0, NULL, NULL, '2027-01-06 06:20:48.40186+00', 'http://127.0.0.1:34413/c/pay/cs_live_03c132ac53be0d0844d7680b', 'paid', '{}', '{}', NULL, NULL, NULL, 0, 0, NULL, NULL),
	('cs_live_b944baa86d2970efdfe3e897', '0000000B80003', 'earlier', 'buyer-32b043e7efb4d6353a287787', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "version": 1, "taxAdded": false}', 'open', NULL, 0, NULL, NULL, '2027-01-06 06:20:56.679945+00', 'http://127.0.0.1:34413/c/pay/cs_live_b944baa86d2970efdfe3e897', NULL, '{}', '{}', NULL, NULL, NULL, 0, 0, NULL, NULL),
	('cs_live_c984abf08cca1335edc8cd67', '0000000400002', 'earlier', 'buyer-7ee7bbdfe15dba9851a05b2f', '{"amount": 24000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "version": 1, "taxAdded": false}', 'paid', 'pi_661a58598d37caa51fd824d5', 0, '2027-01-06 06:20:46.038044+00', NULL, '2027-01-06 06:20:43.115549+00', 'http://127.0.0.1:34413/c/pay/cs_live_c984abf08cca1335edc8cd67', 'paid', '{}', '{}', '{"total": 12000, "reason": "refund", "disputed": 0, "refundIds": ["re_90a2c578e9185c83b8bf2425"]}', NULL, '{"ids": [], "amount": 0}', 0, 0, NULL, NULL),
	('cs_live_707df1465ac2e6a69dfa23d8', '0000000FG0003', 'earlier-club', 'buyer-9752e70566f665c2dc88bff5', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "version": 1, "taxAdded": false}', 'paid', 'pi_c80312f4a05347bc49f45b6a', 0, '2027-01-06 06:21:06.228959+00', NULL, '2027-01-06 06:21:03.733027+00', 'http://127.0.0.1:34413/c/pay/cs_live_707df1465ac2e6a69dfa23d8', 'paid', '{}', '{}', '{"total": 12000, "reason": "refund", "disputed": 0, "refundIds": ["re_f7ed8851ce026a679fb02555"]}', NULL, '{"ids": [], "amount": 0}', 0, 0, NULL, '0 2027-01-06T06:21:05.738Z');
INSERT INTO checkout.shipments VALUES
	('0000000400002', '2027-01-06 06:20:44.057279+00', false),
	('00000007W0002', '2027-01-06 06:20:49.15173+00', false),
	('0000000J80000', '2027-01-06 06:21:09.593138+00', true);
INSERT INTO checkout.totals VALUES
	('drop-8492d2ae5b', 0, '{"sold": 0, "revenue": {}}', '2027-01-06 06:20:59.863+00', '2,false,0,0'),
	('earlier-club', 1, '{"sold": 0, "revenue": {"EUR": 0}}', '2027-01-06 06:21:06.472+00', '3,false,1,1'),
	('earlier', 1, '{"sold": 3, "revenue": {"EUR": 36000}}', '2027-01-06 06:21:07.606+00', '1,false,4,1');
INSERT INTO checkout.waits VALUES
	('0000000400002', 'earlier', 'buyer-7ee7bbdfe15dba9851a05b2f', 'ended', 1, '2027-01-06 06:20:42.864+00', '2027-01-06 06:35:42.835+00', true),
	('00000005R0003', 'earlier', 'buyer-089bbe6c718de6773a6f67eb', 'ended', 1, '2027-01-06 06:20:45.64+00', '2027-01-06 06:35:45.516+00', true),
	('0000000B80003', 'earlier', 'buyer-32b043e7efb4d6353a287787', 'ended', 1, '2027-01-06 06:20:56.625+00', '2027-01-06 06:35:56.543+00', true),
	('0000000FG0003', 'earlier-club', 'buyer-9752e70566f665c2dc88bff5', 'ended', 1, '2027-01-06 06:21:03.666+00', '2027-01-06 06:36:03.632+00', true),
	('0000000J80000', 'earlier', 'buyer-9d7488799bc59aa893592274', 'ended', 1, '2027-01-06 06:21:08.524+00', '2027-01-06 06:36:08.492+00', true);
SELECT pg_catalog.setval('checkout.addresses_id_seq', 16, true);
SELECT pg_catalog.setval('checkout.member_lists_id_seq', 1, true);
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

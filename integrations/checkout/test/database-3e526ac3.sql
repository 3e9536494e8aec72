-- pg_dump of a database that release 3e526ac3 wrote during a small sale. This file never changes.
CREATE SCHEMA checkout;
CREATE TABLE checkout.addresses (
    session_id text NOT NULL,
    user_id text NOT NULL,
    address jsonb NOT NULL
);
CREATE TABLE checkout.buyers (
    user_id text NOT NULL,
    email text NOT NULL,
    language text NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL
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
    CONSTRAINT sessions_state_check CHECK ((state = ANY (ARRAY['open'::text, 'pending'::text, 'ended'::text, 'paid'::text, 'to_return'::text])))
);
INSERT INTO checkout.addresses VALUES
	('cs_live_074cc2e540e1a925d14ad9e6', 'buyer-2cf67a527ef645be1c06a23e', '{"city": "Köln", "name": "Erika Mustermann", "line1": "Heidestraße 17", "line2": null, "state": null, "country": "DE", "delivery": "Post", "postal_code": "51147"}'),
	('cs_live_34f0529cc9034fd1011d8aab', 'buyer-ba36ca51d06fa893cf08ba59', '{"city": "Köln", "name": "Ada O''Neill", "line1": "Heidestraße 17", "line2": null, "state": null, "country": "DE", "delivery": "Post", "postal_code": "51147"}'),
	('cs_live_c6fc74572c95c6aabbcf0cfc', 'buyer-eb239d28248f753151f40664', '{"city": "Köln", "name": "Erika Mustermann", "line1": "Heidestraße 17", "line2": null, "state": null, "country": "DE", "delivery": "Post", "postal_code": "51147"}');
INSERT INTO checkout.buyers VALUES
	('buyer-ba36ca51d06fa893cf08ba59', 'ada@mail.example', 'en', '2026-12-29 02:13:31.19372+00'),
	('buyer-eb239d28248f753151f40664', 'rex+1@mail.example', 'en', '2026-12-29 02:13:31.751005+00'),
	('buyer-006a45bd33d23d8c54eb8d24', 'rex@mail.example', 'en', '2026-12-29 02:13:31.803119+00'),
	('buyer-2cf67a527ef645be1c06a23e', 'rex+2@mail.example', 'en', '2026-12-29 02:13:31.832482+00'),
	('buyer-d4024faf9cb58bf6d662a319', 'lin@mail.example', 'zh', '2026-12-29 02:13:31.876934+00');
INSERT INTO checkout.installation VALUES
	('4c420b20-4fed-482e-b2db-ccff116ae132', 1);
INSERT INTO checkout.jobs VALUES
	('mail', 'sign-in 9cbb13b3-451f-480d-a866-0c9ec3655507', '{"kind": "sign-in", "link": "9cbb13b3-451f-480d-a866-0c9ec3655507"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in c2cb09bc-5e4b-4b3e-b675-fced6678e9b6', '{"kind": "sign-in", "link": "c2cb09bc-5e4b-4b3e-b675-fced6678e9b6"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 183cf71c-af99-427c-868e-f4161bb93170', '{"kind": "sign-in", "link": "183cf71c-af99-427c-868e-f4161bb93170"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 80cd6688-c940-4f10-888e-6c39cf396a34', '{"kind": "sign-in", "link": "80cd6688-c940-4f10-888e-6c39cf396a34"}', 1, NULL, 0, 0, NULL, NULL),
	('mail', 'sign-in 153bdd06-9437-492d-8e69-654104f2103f', '{"kind": "sign-in", "link": "153bdd06-9437-492d-8e69-654104f2103f"}', 1, NULL, 0, 0, NULL, NULL),
	('payment', 'cs_live_93cfdd80d9ecbe43c9948da7', '{}', 0, '2026-12-29 02:28:02.7134+00', 0, 0, NULL, NULL),
	('mail', 'sign-in 6f0c3a5b-de39-422b-b235-fbf98ba35202', '{"kind": "sign-in", "link": "6f0c3a5b-de39-422b-b235-fbf98ba35202"}', 1, NULL, 0, 0, NULL, NULL),
	('payment', 'cs_live_34f0529cc9034fd1011d8aab', '{}', 0, '2026-12-29 03:13:37.549735+00', 4, 0, NULL, NULL),
	('payment', 'cs_live_c6fc74572c95c6aabbcf0cfc', '{}', 0, '2026-12-29 03:13:37.693475+00', 6, 0, NULL, NULL),
	('payment', 'cs_live_106eebcd2b2f2e49a7eb05f1', '{}', 0, NULL, 1, 0, NULL, NULL),
	('payment', 'cs_live_074cc2e540e1a925d14ad9e6', '{}', 0, '2026-12-29 03:13:34.681002+00', 4, 0, NULL, NULL),
	('mail', 'receipt 00000004W0002 buyer-ba36ca51d06fa893cf08ba59', '{"kind": "receipt", "sale": "earlier", "user": "buyer-ba36ca51d06fa893cf08ba59", "order": "00000004W0002"}', 2, NULL, 0, 0, NULL, NULL),
	('mail', 'receipt 0000000540000 buyer-eb239d28248f753151f40664', '{"kind": "receipt", "sale": "earlier", "user": "buyer-eb239d28248f753151f40664", "order": "0000000540000"}', 2, NULL, 0, 0, NULL, NULL);
INSERT INTO checkout.links VALUES
	('9cbb13b3-451f-480d-a866-0c9ec3655507', 'ada@mail.example', 'earlier', 'en', 'ada@mail.example', '127.0.0.1', '2026-12-29 02:13:29.781999+00', '2026-12-29 03:13:29.781999+00', true),
	('c2cb09bc-5e4b-4b3e-b675-fced6678e9b6', 'rex+1@mail.example', 'earlier', 'en', 'rex+@mail.example', '127.0.0.1', '2026-12-29 02:13:30.046446+00', '2026-12-29 03:13:30.046446+00', true),
	('183cf71c-af99-427c-868e-f4161bb93170', 'rex@mail.example', 'earlier', 'en', 'rex@mail.example', '127.0.0.1', '2026-12-29 02:13:30.135426+00', '2026-12-29 03:13:30.135426+00', true),
	('80cd6688-c940-4f10-888e-6c39cf396a34', 'rex+2@mail.example', 'earlier', 'en', 'rex+@mail.example', '127.0.0.1', '2026-12-29 02:13:30.138873+00', '2026-12-29 03:13:30.138873+00', true),
	('153bdd06-9437-492d-8e69-654104f2103f', 'lin@mail.example', 'earlier', 'zh', 'lin@mail.example', '127.0.0.1', '2026-12-29 02:13:30.205115+00', '2026-12-29 03:13:30.205115+00', true),
	('6f0c3a5b-de39-422b-b235-fbf98ba35202', 'new@mail.example', 'earlier', 'en', 'new@mail.example', '127.0.0.1', '2026-12-29 02:13:36.57891+00', '2026-12-29 03:13:36.57891+00', false);
INSERT INTO checkout.sessions VALUES
	('cs_live_93cfdd80d9ecbe43c9948da7', '00000005W0003', 'earlier', 'buyer-d4024faf9cb58bf6d662a319', '{"amount": 12000, "extras": [], "labels": {"tax": "税费", "delivery": "运费", "discount": "折扣"}, "taxAdded": false}', 'open', NULL, 0, NULL, NULL, '2026-12-29 02:13:33.190291+00'),
	('cs_live_106eebcd2b2f2e49a7eb05f1', '00000005C0001', 'earlier', 'buyer-006a45bd33d23d8c54eb8d24', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "taxAdded": false}', 'ended', NULL, 0, NULL, NULL, '2026-12-29 02:13:32.881381+00'),
	('cs_live_074cc2e540e1a925d14ad9e6', '00000005M0000', 'earlier', 'buyer-2cf67a527ef645be1c06a23e', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "taxAdded": false}', 'pending', 'pi_039fb85d1d5f9914be823a17', 0, NULL, NULL, '2026-12-29 02:13:33.227149+00'),
	('cs_live_34f0529cc9034fd1011d8aab', '00000004W0002', 'earlier', 'buyer-ba36ca51d06fa893cf08ba59', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "taxAdded": false}', 'paid', 'pi_a20d585066710466f0dc7f42', 500, '2026-12-29 02:13:37.464037+00', NULL, '2026-12-29 02:13:31.926565+00'),
	('cs_live_c6fc74572c95c6aabbcf0cfc', '0000000540000', 'earlier', 'buyer-eb239d28248f753151f40664', '{"amount": 12000, "extras": [], "labels": {"tax": "Tax", "delivery": "Delivery", "discount": "Discount"}, "taxAdded": false}', 'paid', 'pi_e765c038f21790ac3c57cab3', 0, '2026-12-29 02:13:37.591065+00', 'the payment is disputed', '2026-12-29 02:13:33.149807+00');
ALTER TABLE ONLY checkout.addresses
    ADD CONSTRAINT addresses_pkey PRIMARY KEY (session_id);
ALTER TABLE ONLY checkout.buyers
    ADD CONSTRAINT buyers_email_key UNIQUE (email);
ALTER TABLE ONLY checkout.buyers
    ADD CONSTRAINT buyers_pkey PRIMARY KEY (user_id);
ALTER TABLE ONLY checkout.jobs
    ADD CONSTRAINT jobs_pkey PRIMARY KEY (queue, key);
ALTER TABLE ONLY checkout.links
    ADD CONSTRAINT links_pkey PRIMARY KEY (id);
ALTER TABLE ONLY checkout.sessions
    ADD CONSTRAINT sessions_payment_intent_key UNIQUE (payment_intent);
ALTER TABLE ONLY checkout.sessions
    ADD CONSTRAINT sessions_pkey PRIMARY KEY (id);
CREATE INDEX addresses_user_id_idx ON checkout.addresses USING btree (user_id);
CREATE INDEX jobs_queue_priority_due_at_idx ON checkout.jobs USING btree (queue, priority, due_at) WHERE (due_at IS NOT NULL);
CREATE INDEX links_client_created_at_idx ON checkout.links USING btree (client, created_at);
CREATE INDEX links_mailbox_created_at_idx ON checkout.links USING btree (mailbox, created_at);
CREATE INDEX sessions_order_id_idx ON checkout.sessions USING btree (order_id);
CREATE INDEX sessions_sale_id_idx ON checkout.sessions USING btree (sale_id);
ALTER TABLE ONLY checkout.addresses
    ADD CONSTRAINT addresses_session_id_fkey FOREIGN KEY (session_id) REFERENCES checkout.sessions(id);
ALTER TABLE ONLY checkout.addresses
    ADD CONSTRAINT addresses_user_id_fkey FOREIGN KEY (user_id) REFERENCES checkout.buyers(user_id) ON DELETE CASCADE;

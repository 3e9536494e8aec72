-- FNV-1a (32 bit) of the id's bytes modulo the shard count: proto/shard.c.
CREATE OR REPLACE FUNCTION holdfast.shard(user_id text, shards integer) RETURNS integer
LANGUAGE plpgsql IMMUTABLE STRICT PARALLEL SAFE AS $$
DECLARE
    bytes bytea := convert_to(user_id, 'UTF8');
    hash bigint := 2166136261;
BEGIN
    FOR i IN 0..length(bytes) - 1 LOOP
        hash := ((hash # get_byte(bytes, i)) * 16777619) & 4294967295;
    END LOOP;
    RETURN hash % shards;
END $$;

-- 13 digits of Crockford's base 32: proto/order_id.c.
CREATE OR REPLACE FUNCTION holdfast.order_id_text(id bigint) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE AS $$
    SELECT string_agg(substr('0123456789ABCDEFGHJKMNPQRSTVWXYZ', ((id >> (5 * digit)) & 31)::integer + 1, 1), ''
                      ORDER BY digit DESC)
    FROM generate_series(0, 12) AS digit
$$;

-- Its inverse, in either case; NULL when the text is not an order id.
CREATE OR REPLACE FUNCTION holdfast.order_id(id_text text) RETURNS bigint
LANGUAGE plpgsql IMMUTABLE STRICT PARALLEL SAFE AS $$
DECLARE
    digits text := upper(id_text);
    id     bigint := 0;
BEGIN
    IF digits !~ '^[0-7][0-9A-HJKMNP-TV-Z]{12}$' THEN
        RETURN NULL;
    END IF;
    FOR i IN 1..13 LOOP
        id := (id << 5) + (strpos('0123456789ABCDEFGHJKMNPQRSTVWXYZ', substr(digits, i, 1)) - 1);
    END LOOP;
    RETURN nullif(id, 0);
END $$;

-- The id of an event: a UUID of version 8 (RFC 9562) made of 60 bits of the cluster id and the event's
-- sequence, so that ids are unique, stable, and in the order of the events.
CREATE OR REPLACE FUNCTION holdfast.event_id(cluster_id uuid, sequence bigint) RETURNS uuid
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE AS $$
    SELECT (substr(hex, 1, 12) || '8' || substr(hex, 13, 3)
            || lpad(to_hex(sequence & 4611686018427387903 | (-9223372036854775808)), 16, '0'))::uuid
    FROM (SELECT replace(cluster_id::text, '-', '') AS hex) AS c
$$;

-- An id as a part of SALE/USER in the outbox: a slash and a percent sign are percent-encoded, as in
-- storage/postgres/persister_rows.c.
CREATE OR REPLACE FUNCTION holdfast.aggregate_part(id text) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE AS $$
    SELECT replace(replace(id, '%', '%25'), '/', '%2F')
$$;

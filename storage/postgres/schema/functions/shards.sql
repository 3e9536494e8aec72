-- Every table that has rows of shards. columns: those that can be written, as a list for SQL.
CREATE OR REPLACE FUNCTION holdfast.shard_tables() RETURNS TABLE (name text, is_partitioned boolean, columns text)
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp AS $$
    SELECT c.relname::text, c.relkind = 'p',
           (SELECT string_agg(quote_ident(a.attname), ', ' ORDER BY a.attnum) FROM pg_attribute a
            WHERE a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped AND a.attgenerated = '')
    FROM pg_class c
    WHERE c.relnamespace = 'holdfast'::regnamespace AND c.relkind IN ('p', 'r') AND NOT c.relispartition
      AND c.relname NOT IN ('watermark', 'moved_shards') AND c.relname NOT LIKE 'moving\_%'
      AND EXISTS (SELECT FROM pg_attribute a WHERE a.attrelid = c.oid AND a.attname = 'shard' AND NOT a.attisdropped)
    ORDER BY c.oid
$$;

-- A shard's part of a partitioned table, and its part of any table while it is on its way.
CREATE OR REPLACE FUNCTION holdfast.part_name(of_table text, of_shard integer) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE AS $$ SELECT of_table || '_' || to_char(of_shard, 'FM0000') $$;

CREATE OR REPLACE FUNCTION holdfast.moving_name(of_table text, of_shard integer) RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE AS $$ SELECT 'moving_' || holdfast.part_name(of_table, of_shard) $$;

-- In a rush, autovacuum analyzes every partition every minute: 30,000 rows of each by default, whose payloads it sorts. For the
-- outbox, which is read by its key, a tenth is enough. Partitions do not inherit this setting.
CREATE OR REPLACE FUNCTION holdfast.limit_statistics(of_shard integer) RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    EXECUTE format('ALTER TABLE holdfast.%I ', holdfast.part_name('outbox', of_shard))
        || (SELECT string_agg(format('ALTER %I SET STATISTICS %s', a.attname, CASE a.attname WHEN 'payload' THEN 0 ELSE 10 END), ', ')
            FROM pg_attribute a WHERE a.attrelid = 'holdfast.outbox'::regclass AND a.attnum > 0 AND NOT a.attisdropped);
END $$;

-- Creates what shards first..last need, where it is missing and did not leave for another server. With the owner's rights, so
-- that the persister itself needs no right to create tables.
CREATE OR REPLACE FUNCTION holdfast.create_shards(first_shard integer, last_shard integer) RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    parent text;
BEGIN
    LOCK TABLE holdfast.watermark IN SHARE ROW EXCLUSIVE MODE; -- one creator at a time
    FOR s IN first_shard..last_shard LOOP
        CONTINUE WHEN EXISTS (SELECT FROM holdfast.watermark w WHERE w.shard = s)
                   OR EXISTS (SELECT FROM holdfast.moved_shards m WHERE m.shard = s);
        FOR parent IN SELECT t.name FROM holdfast.shard_tables() t WHERE t.is_partitioned LOOP
            EXECUTE format('CREATE TABLE holdfast.%I PARTITION OF holdfast.%I FOR VALUES IN (%s)',
                           holdfast.part_name(parent, s), parent, s);
        END LOOP;
        PERFORM holdfast.limit_statistics(s);
        INSERT INTO holdfast.watermark (shard, term, sequence, log_index) VALUES (s, 0, 0, 0);
    END LOOP;
END $$;

-- Builds the next missing part of any index of holdfast.orders: an index over the whole table would hold up its writers until it
-- is built. Returns the name of its table; NULL: nothing is missing.
CREATE OR REPLACE FUNCTION holdfast.build_index() RETURNS text
LANGUAGE plpgsql AS $$
DECLARE
    part       text;
    whole      text;
    definition text;
BEGIN
    SELECT c.relname, w.relname, pg_catalog.pg_get_indexdef(w.oid) INTO part, whole, definition
        FROM pg_catalog.pg_index x
        JOIN pg_catalog.pg_class w ON w.oid = x.indexrelid
        JOIN pg_catalog.pg_inherits i ON i.inhparent = x.indrelid
        JOIN pg_catalog.pg_class c ON c.oid = i.inhrelid
        WHERE x.indrelid = 'holdfast.orders'::regclass
          AND NOT EXISTS (SELECT FROM pg_catalog.pg_index of_part
                          JOIN pg_catalog.pg_inherits of_index ON of_index.inhrelid = of_part.indexrelid
                          WHERE of_part.indrelid = c.oid AND of_index.inhparent = x.indexrelid)
        ORDER BY w.relname, c.relname LIMIT 1;
    IF part IS NOT NULL THEN
        EXECUTE format('CREATE INDEX %I ON holdfast.%I', replace(whole, 'orders', part), part)
            || substring(definition FROM ' USING .*');
        EXECUTE format('ALTER INDEX holdfast.%I ATTACH PARTITION holdfast.%I', whole,
                       replace(whole, 'orders', part));
    END IF;
    RETURN part;
END $$;

-- A shard moves to another server (docs/internals/design/postgresql.md). Each function is a transaction; the same ones
-- finish a move that was interrupted.

-- On the source, first: the shard does not lie here any more. Its rows stand in tables of their own.
CREATE OR REPLACE FUNCTION holdfast.give_up_shard(of_shard integer, to_server text) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    t    record;
    part text;
BEGIN
    -- Waits for a transaction of the persister that is under way; every later one is refused.
    INSERT INTO holdfast.moved_shards (shard, term, sequence, log_index, gone_through, target)
        SELECT w.shard, w.term, w.sequence, w.log_index, p.gone_through, to_server
        FROM holdfast.watermark w, holdfast.pruned p WHERE w.shard = of_shard FOR UPDATE;
    DELETE FROM holdfast.watermark w WHERE w.shard = of_shard;
    IF NOT FOUND THEN
        RAISE EXCEPTION 'shard % is not on this server', of_shard USING ERRCODE = 'HF007';
    END IF;
    FOR t IN SELECT * FROM holdfast.shard_tables() LOOP
        part := holdfast.moving_name(t.name, of_shard);
        IF t.is_partitioned THEN
            EXECUTE format('ALTER TABLE holdfast.%I DETACH PARTITION holdfast.%I',
                           t.name, holdfast.part_name(t.name, of_shard));
            EXECUTE format('ALTER TABLE holdfast.%I RENAME TO %I', holdfast.part_name(t.name, of_shard), part);
        ELSE
            EXECUTE format('CREATE TABLE holdfast.%I (LIKE holdfast.%I INCLUDING GENERATED)', part, t.name);
            EXECUTE format('INSERT INTO holdfast.%1$I (%2$s) SELECT %2$s FROM holdfast.%3$I WHERE shard = %4$s',
                           part, t.columns, t.name, of_shard);
            EXECUTE format('DELETE FROM holdfast.%I WHERE shard = %s', t.name, of_shard);
        END IF;
    END LOOP;
END $$;

-- On the target: empty tables for the copy. What an earlier attempt left is deleted.
CREATE OR REPLACE FUNCTION holdfast.expect_shard(of_shard integer) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    t record;
BEGIN
    IF EXISTS (SELECT FROM holdfast.watermark w WHERE w.shard = of_shard) THEN
        RAISE EXCEPTION 'shard % is on this server already', of_shard USING ERRCODE = 'HF007';
    END IF;
    FOR t IN SELECT * FROM holdfast.shard_tables() LOOP
        EXECUTE format('DROP TABLE IF EXISTS holdfast.%I', holdfast.moving_name(t.name, of_shard));
        EXECUTE format('CREATE TABLE holdfast.%I (LIKE holdfast.%I INCLUDING DEFAULTS INCLUDING CONSTRAINTS'
                       ' INCLUDING GENERATED INCLUDING STORAGE)', holdfast.moving_name(t.name, of_shard), t.name);
    END LOOP;
END $$;

-- On the target: where events of the source's shards go. A sink that is new here gets what comes from now on of
-- the shards that are here.
CREATE OR REPLACE FUNCTION holdfast.copy_sinks(of_source json) RETURNS void
LANGUAGE plpgsql AS $$
BEGIN
    WITH added AS (
        INSERT INTO holdfast.sinks SELECT * FROM json_populate_recordset(NULL::holdfast.sinks, of_source)
            ON CONFLICT DO NOTHING RETURNING name)
    INSERT INTO holdfast.delivered (sink, shard, sequence)
        SELECT a.name, w.shard, w.sequence FROM added a, holdfast.watermark w;
END $$;

-- On the target, when the rows are there: the shard lies here. The arguments are its row in moved_shards.
CREATE OR REPLACE FUNCTION holdfast.take_shard(of_shard integer, last_term bigint, last_sequence bigint, last_log_index bigint,
                                               gone bigint) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    t     record;
    part  text;
    first bigint;
BEGIN
    PERFORM FROM holdfast.sinks s ORDER BY s.name FOR KEY SHARE; -- none is removed meanwhile
    FOR t IN SELECT * FROM holdfast.shard_tables() LOOP
        part := holdfast.moving_name(t.name, of_shard);
        IF t.is_partitioned THEN
            EXECUTE format('ALTER TABLE holdfast.%I RENAME TO %I', part, holdfast.part_name(t.name, of_shard));
            EXECUTE format('ALTER TABLE holdfast.%I ATTACH PARTITION holdfast.%I FOR VALUES IN (%s)',
                           t.name, holdfast.part_name(t.name, of_shard), of_shard);
        ELSE
            EXECUTE format('INSERT INTO holdfast.%1$I (%2$s) SELECT %2$s FROM holdfast.%3$I%4$s', t.name, t.columns, part,
                           CASE WHEN 'sink' = ANY (string_to_array(t.columns, ', '))
                                THEN ' WHERE sink IN (SELECT s.name FROM holdfast.sinks s)' END);
            EXECUTE format('DROP TABLE holdfast.%I', part);
        END IF;
    END LOOP;
    PERFORM holdfast.limit_statistics(of_shard);
    INSERT INTO holdfast.delivered (sink, shard, sequence)
        SELECT s.name, of_shard, last_sequence FROM holdfast.sinks s ON CONFLICT DO NOTHING;
    SELECT min(x.sequence) INTO first FROM holdfast.outbox x WHERE x.shard = of_shard;
    UPDATE holdfast.pruned p
        SET outbox_through = least(p.outbox_through, first - 1), gone_through = greatest(p.gone_through, gone);
    DELETE FROM holdfast.moved_shards m WHERE m.shard = of_shard;
    INSERT INTO holdfast.watermark (shard, term, sequence, log_index)
        SELECT of_shard, greatest(last_term, max(w.term)), last_sequence, last_log_index FROM holdfast.watermark w;
END $$;

-- On the source, last: the copy is on the other server, and this one goes.
CREATE OR REPLACE FUNCTION holdfast.forget_shard(of_shard integer) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    t record;
BEGIN
    UPDATE holdfast.moved_shards m SET done = true WHERE m.shard = of_shard;
    IF NOT FOUND THEN
        RAISE EXCEPTION 'shard % has not left this server', of_shard USING ERRCODE = 'HF007';
    END IF;
    FOR t IN SELECT * FROM holdfast.shard_tables() LOOP
        EXECUTE format('DROP TABLE IF EXISTS holdfast.%I', holdfast.moving_name(t.name, of_shard));
    END LOOP;
END $$;

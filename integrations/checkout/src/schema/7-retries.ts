/** The order in which jobs.ts starts jobs. */
export default `
    DROP INDEX checkout.jobs_queue_priority_due_at_idx;
    CREATE INDEX ON checkout.jobs (queue, priority, (failures <> 1), due_at) WHERE due_at IS NOT NULL;
`

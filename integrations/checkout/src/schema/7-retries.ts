/** The order in which jobs.ts starts jobs. */
export default `
    DROP INDEX checkout.jobs_queue_priority_due_at_idx;
    CREATE INDEX ON checkout.jobs (queue, priority, (failures NOT BETWEEN 1 AND 3), due_at) WHERE due_at IS NOT NULL;
`

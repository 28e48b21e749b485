// Handles the requests that many connections bring within one turn of the event loop, stage by stage.
//
// The kernel, TLS and the pipeline evict each other from the CPU's caches. So the thread reads all requests, then
// answers them, then writes all responses (cohort scheduling: Larus and Parkes, USENIX 2002).

export interface BatchedConnection {
  answerBatched(): void
  flush(): void
}

/** Bounds the wait of the first request, and the memory of responses that are not written yet. */
const connectionsMax = 32

let batch: BatchedConnection[] = []

export function addToBatch(connection: BatchedConnection): void {
  const length = batch.push(connection)
  if (length === 1) setImmediate(runBatch)
  else if (length === connectionsMax) runBatch()
}

function runBatch(): void {
  const connections = batch
  batch = []
  for (const connection of connections) connection.answerBatched()
  for (const connection of connections) connection.flush()
}

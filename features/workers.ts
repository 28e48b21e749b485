// What the features add to the HTTP workers of an edge (daemon/workers/edge-pipeline.ts).

export { openWorkerApplications } from './containers/service/io/worker-applications.ts'
export { openWorkerFunctions } from './functions/service/io/worker-functions.ts'

// The operations that the features add to the dashboard's server.

export { operations as containers } from './containers/operations.ts'
export { operations as discovery } from './discovery/operations.ts'
export { operations as partners } from './partners/operations.ts'
export { operations as stores } from './stores/operations.ts'

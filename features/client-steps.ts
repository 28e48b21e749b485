// The steps that features add to functions of the client (client/feature-steps.ts).

export * as containers from './containers/client-steps.ts'
export * as discovery from './discovery/client-steps.ts'
export * as payments from './payments/client-steps.ts'

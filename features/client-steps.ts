// The steps that features add to functions of the client (client/feature-steps.ts).

export * as containers from './containers/client-steps.ts'

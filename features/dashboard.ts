// The routes that the features add to the dashboard's server (dashboard/server/feature-routes.ts).

export * as payments from './payments/dashboard.ts'

// What the features read for the dashboard as a site of the network (dashboard/overviews/public-network.ts).

export * as payments from './payments/public-reads.ts'

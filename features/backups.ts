// What the features add to backups (services/backups/io/feature-backups.ts).

export * as containers from './containers/backups.ts'

// The kinds of things in a backup that features read, for `inxt edge extract` (cli/commands/backups/extract.ts).

export * as volume from './containers/commands/saved-volumes.ts'
export * as bucket from './stores/commands/saved-buckets.ts'
export * as database from './stores/commands/saved-databases.ts'

// The kinds of things in a backup that features read, for `inxt edge extract` (cli/commands/backups/extract.ts).

export * as volume from './containers/commands/saved-volumes.ts'

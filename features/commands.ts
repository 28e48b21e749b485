// The commands of the features. cli/program/feature-commands.ts names the places at which they appear.

export * as containers from './containers/program.ts'
export * as discovery from './discovery/program.ts'
export * as ipfs from './ipfs/program.ts'
export * as partners from './partners/program.ts'
export * as payments from './payments/program.ts'
export * as stores from './stores/program.ts'

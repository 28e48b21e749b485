// What the features add to the package's exports (client/inxt.ts).

export * from './containers/library.ts'
export * from './discovery/library.ts'
export * from './ipfs/library.ts'
export * from './partners/library.ts'
export * from './payments/library.ts'
export * from './stores/library.ts'

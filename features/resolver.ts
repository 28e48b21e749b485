// The feature that adds to the local resolver (local-resolver/resolver-part.ts).

export * as discovery from './discovery/resolver.ts'

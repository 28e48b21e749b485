// The runtime of functions outside an edge of a network (services/function-runtime.ts).

export * from './functions/runtime.ts'

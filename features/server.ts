// What the features add to the set-up and care of a server (cli/commands/edge/server-part.ts).

export * as containers from './containers/server.ts'
export * as stores from './stores/server.ts'

// Counts the HTTP requests that this process sends, and the bytes of its outgoing TCP connections in both directions.
//
// Commands preload this file, and print the counts at their end and on SIGUSR2. It is JavaScript, because loading
// TypeScript would add to their CPU time.

import { subscribe } from 'node:diagnostics_channel'
import { writeSync } from 'node:fs'

let requests = 0
let closedBytes = 0
const sockets = new Set()
const bytesOf = socket => socket.bytesRead + (socket.bytesWritten ?? 0)

for (const channel of ['http.client.request.created', 'http2.client.stream.created', 'undici:request:create'])
  subscribe(channel, () => requests++)
subscribe('net.client.socket', ({ socket }) => {
  sockets.add(socket)
  socket.once('close', () => {
    sockets.delete(socket)
    closedBytes += bytesOf(socket)
  })
})

export function traffic() {
  return { requests, bytes: [...sockets].reduce((sum, socket) => sum + bytesOf(socket), closedBytes) }
}

if (process.execArgv.includes(import.meta.filename))
  for (const event of ['exit', 'SIGUSR2'])
    process.on(event, () => writeSync(2, `traffic: ${JSON.stringify(traffic())}\n`))

// Passes bytes both ways between a stream from another edge and the machine that it wants to reach.

import type { Duplex } from 'node:stream'

export function joinStreams(edge: Duplex, machine: Duplex): void {
  if (edge.destroyed) return void machine.destroy()
  edge.pipe(machine).pipe(edge)
  edge.once('close', () => machine.destroy())
  machine.on('error', () => {}).once('close', () => machine.readableEnded || edge.destroy())
}

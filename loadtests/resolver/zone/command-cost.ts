// Loaded into a command with `--import`. At the exit, it writes the command's CPU time and the bytes of its
// connections to the file in INXT_COST_FILE.

import { subscribe } from 'node:diagnostics_channel'
import { writeFileSync } from 'node:fs'
import type { Socket } from 'node:net'

export interface CommandCost {
  readonly cpuMs: number
  readonly bytes: number
}

const sockets: Socket[] = []
subscribe('net.client.socket', message => sockets.push((message as { socket: Socket }).socket))

process.on('exit', () => {
  const { user, system } = process.cpuUsage()
  const bytes = sockets.reduce((sum, { bytesRead, bytesWritten }) => sum + bytesRead + bytesWritten, 0)
  const cost: CommandCost = { cpuMs: (user + system) / 1000, bytes }
  writeFileSync(process.env['INXT_COST_FILE']!, JSON.stringify(cost))
})

// Folders, loopback addresses and ports that keep tests apart.

import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { removeFolder } from '../remove-folder.ts'
import { processesNaming } from './processes.ts'

/** Returns an empty folder, which is removed with the stack. */
export async function temporaryFolder(name: string, stack: AsyncDisposableStack): Promise<string> {
  return stack.adopt(await mkdtemp(join(tmpdir(), `inxt-${name}-`)), removeFolder)
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer().listen({ host: '0.0.0.0', port })
  try {
    await once(server, 'listening')
    server.close()
    await once(server, 'close')
    return true
  } catch {
    return false
  }
}

/** The ports lie below the kernel's ephemeral range, where any outgoing connection could take an unused one. */
export async function freePorts(count: number): Promise<number[]> {
  const free: number[] = []
  while (free.length < count) {
    const port = 12_000 + randomInt(18_000)
    if (!free.includes(port) && (await isFree(port))) free.push(port)
  }
  return free
}

export interface Place extends AsyncDisposable {
  readonly folder: string
  readonly ports: Readonly<Record<'dns' | 'http' | 'https' | 'overlay' | 'chain', number>>
  /** Options of `inxt devnet` for this place. */
  readonly flags: readonly string[]
  address(host: number): string
  remove(): Promise<void>
}

/**
 * A folder and free ports for a devnet. Starting an edge takes over a second of a core, so most devnets have three.
 * Linux gives all of 127/8 to loopback, so the network number keeps devnets apart.
 */
export async function reservePlace(edges = 3): Promise<Place> {
  const folder = await mkdtemp(join(tmpdir(), 'inxt-e2e-'))
  const [dns, http, https, overlay, chain] = await freePorts(5)
  const network = 2 + (process.pid % 250)
  const ports = { dns: dns!, http: http!, https: https!, overlay: overlay!, chain: chain! }
  const flags = ['--data', join(folder, '.inxt'), '--edges', `${edges}`, '--network', `${network}`]
  for (const [name, port] of Object.entries(ports)) flags.push(`--${name}-port`, `${port}`)
  const remove = async (): Promise<void> => {
    // Processes that a failed test left behind. Only they mention this folder.
    for (const line of await processesNaming(folder)) {
      try {
        process.kill(Number.parseInt(line, 10), 'SIGKILL')
      } catch {
        // The process has ended meanwhile.
      }
    }
    await removeFolder(folder)
  }
  const address = (host: number): string => `127.0.${network}.${host}`
  return { folder, ports, flags, address, remove, [Symbol.asyncDispose]: remove }
}

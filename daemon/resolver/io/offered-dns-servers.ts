// The DNS servers that the network of this machine offers, although the system queries the local resolver.

import { execFile } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { serversIn } from '../../../resolver/recursive/io/following-forwarders.ts'
import { defaultGateway } from '../../io/port-mapping.ts'

export type RunProgram = (program: string, words: readonly string[]) => Promise<string>

const runProgram: RunProgram = async (program, words) =>
  (await promisify(execFile)(program, words, { timeout: 2000 })).stdout

/**
 * Returns the servers of systemd-resolved, NetworkManager or resolv.conf, or else the router, which answers DNS in most
 * small networks. `root` is the folder of the system: `/` except in tests.
 */
export async function networkServers(root = '/', run = runProgram): Promise<readonly string[]> {
  const textOf = (path: string): Promise<string> => readFile(join(root, path), 'latin1').catch(() => '')
  const sources: (() => Promise<readonly string[]>)[] = [
    async () => serversIn(await textOf('run/systemd/resolve/resolv.conf')),
    async () => {
      const text = await run('nmcli', ['-g', 'IP4.DNS,IP6.DNS', 'device', 'show']).catch(() => '')
      // nmcli separates addresses by ` | ` and writes a backslash before each colon.
      const addresses = text.replaceAll('\\', '').split(/[\s|]+/)
      return serversIn(addresses.map(address => `nameserver ${address}\n`).join(''))
    },
    async () => serversIn((await textOf('etc/resolv.conf')).replace(/^# before:.*$/gm, '')),
    async () => [defaultGateway(await textOf('proc/net/route')) ?? []].flat(),
  ]
  for (const read of sources) {
    const servers = await read()
    if (servers.length > 0) return servers
  }
  return []
}

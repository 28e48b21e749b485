// A devnet in a network namespace, at the ports that clients use by default: 53, 80 and 443.

import type { ChildProcess } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { endOrphan } from '../../cli/devnet/orphaned-chain.ts'
import type { Network } from '../../client/network-profile.ts'
import type { Namespace } from '../conformance/namespace.ts'
import { projectRoot, until } from './devnet.ts'

const inxtPath = join(projectRoot, 'cli', 'inxt.mjs')

/** Each entry has the form `name=value`. */
export interface DevnetExtras {
  readonly variables?: readonly string[]
  readonly settings?: readonly string[]
}

/** Resolves when the devnet is up. */
export async function startNamespaceDevnet(
  namespace: Namespace,
  folder: string,
  edgeCount: number,
  { variables = [], settings = [] }: DevnetExtras = {},
): Promise<Network> {
  const ports = ['--dns-port', '53', '--http-port', '80', '--https-port', '443']
  const words = ['devnet', '--no-examples', '--data', folder, '--edges', `${edgeCount}`, ...ports]
  for (const setting of settings) words.push('--set', setting)
  const devnet = await namespace.start('devnet', 'env', [...variables, process.execPath, inxtPath, ...words])
  // A busy machine may kill the devnet before it has ended its chain.
  devnet.once('exit', () => void endOrphan(folder))
  await until('the devnet', 180_000, async () => /Ctrl-C/.test(await namespace.logOf('devnet')) || undefined)
  return JSON.parse(await readFile(join(folder, 'network.json'), 'utf8'))
}

/** Starts an edge of the devnet in `folder` again, with additional settings such as `edge.ipv6=fd00::1`. */
export function startNamespaceEdge(
  namespace: Namespace,
  folder: string,
  number: number,
  settings: readonly string[],
): Promise<ChildProcess> {
  const own = join(folder, `edge-${number}`)
  const words = ['edge', '--preset', 'devnet', '--data', own, '--config', join(own, 'edge.json')]
  for (const setting of settings) words.push('--set', setting)
  return namespace.start(`edge-${number}`, process.execPath, [inxtPath, ...words])
}

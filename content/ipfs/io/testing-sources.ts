// A gateway and router of IPFS on loopback, for tests. It can lie or stay silent.

import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Block } from '../../dag/block.ts'

export interface SourceOptions {
  /** By canonical CID, as in a `Fixture`. */
  readonly blocks?: ReadonlyMap<string, Block>
  /** A lying source answers every request with wrong bytes. */
  readonly behaviour?: 'honest' | 'lying' | 'silent'
  /** By IPNS name in base36. */
  readonly records?: ReadonlyMap<string, Uint8Array>
  /** Multiaddresses returned as the providers of every CID. */
  readonly providers?: readonly string[]
  /** Origin to redirect every request to. */
  readonly redirectTo?: string
  /** By default, the source listens at a free port of 127.0.0.1. */
  readonly at?: { readonly address: string; readonly port: number }
}

export interface TestSource extends Disposable {
  readonly url: string
  readonly multiaddr: string
  /** The paths of all requests so far. */
  readonly requests: readonly string[]
}

export async function startSource(options: SourceOptions): Promise<TestSource> {
  const requests: string[] = []
  const bodyOf = (path: string): Uint8Array | string | undefined => {
    const [kind, name = ''] = path.split('/').slice(-2)
    if (options.behaviour === 'lying') return '<h1>Forged</h1>'
    if (kind === 'ipfs') return options.blocks?.get(name)?.bytes
    if (kind === 'ipns') return options.records?.get(name)
    return JSON.stringify({ Providers: options.providers?.map(address => ({ Addrs: [address] })) ?? null })
  }
  const server = createServer((request, response) => {
    const path = request.url!.replace(/\?.*/, '')
    requests.push(path)
    if (options.behaviour === 'silent') return
    if (options.redirectTo) return void response.writeHead(302, { location: options.redirectTo + path }).end()
    const body = bodyOf(path)
    response.writeHead(body === undefined ? 404 : 200).end(body)
  })
  await once(server.listen(options.at?.port ?? 0, options.at?.address ?? '127.0.0.1'), 'listening')
  const { address, port } = server.address() as AddressInfo
  return {
    url: `http://${address}:${port}`,
    multiaddr: `/ip4/${address}/tcp/${port}/http`,
    requests,
    [Symbol.dispose]() {
      server.close()
      server.closeAllConnections()
    },
  }
}

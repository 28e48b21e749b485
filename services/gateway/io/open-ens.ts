// Connects the look-up of ENS names to the endpoints of the settings. It loads an EVM, so import it on demand.

import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { createHttpClient } from '../../../base/io/http-client.ts'
import { type ContentPath, contenthashPath } from '../../../content/ipfs/content-path.ts'
import { createOriginRules } from '../../../edge/io/origin/origin-rules.ts'
import { EndpointPool } from '../../../registry-contract/ens/endpoint-pool.ts'
import { Ens, type EnsOptions, type EnsRecord } from '../../../registry-contract/ens/io/ens.ts'
import { type OffchainRequest, resultBytesMax } from '../../../registry-contract/ens/offchain-lookup.ts'
import { createRpcs, type Rpc } from '../../../registry-contract/io/json-rpc.ts'
import { openLightClient } from '../../chain/io/trusted-headers.ts'
import type { EdgeContext } from '../../edge-context.ts'

type Context = Pick<EdgeContext, 'settings' | 'folder' | 'log' | 'stack'>

const jsonFields = { 'content-type': 'application/json' }
const offchainMs = 10_000
/** Allows for hex in JSON, which takes two digits per byte. */
const answerBytesMax = 4 * resultBytesMax

/** Sends no request. Throws Fault `config/invalid`. */
export async function openEns(context: Context): Promise<Ens> {
  const { settings, log, stack } = context
  const endpoints = createRpcs(settings['ens.rpc'], { bytesMax: answerBytesMax, rateWaitMsMax: 3000 })
  for (const endpoint of endpoints) stack.defer(() => endpoint.close())
  const warn = (endpoint: string, what: string): void =>
    log.warn({ endpoint, what }, 'an ENS endpoint failed')
  return new Ens({
    pool: new EndpointPool(endpoints, Date.now, warn),
    lightClient: await finalHeaders(context, endpoints),
    chainId: settings['ens.chainId'],
    universalResolver: settings['ens.universalResolver'],
    request: offchainRequests(context),
  })
}

/** Faults: `content/missing` for a name without content, `content/unsupported`, `bytes/malformed`. */
export function contentOf({ name, contenthash }: EnsRecord): ContentPath {
  if (contenthash !== undefined) return contenthashPath(contenthash)
  throw new Fault('content/missing', `${name} has no content hash in ENS.`, {
    meaning: 'The name is not registered, or its owner has published no site.',
    hint: 'Check the spelling.',
  })
}

async function finalHeaders(context: Context, endpoints: readonly Rpc[]): Promise<EnsOptions['lightClient']> {
  if (context.settings['ens.beacon'] === '') return undefined
  const folder = join(context.folder, 'ens')
  await mkdir(folder, { recursive: true })
  const headers = await openLightClient(
    { ...context, folder },
    'ens',
    endpoints,
    context.settings['ens.chainId'],
  )
  return () => headers.newest(Date.now())
}

/** The owner of a name chooses these URLs, so the rules for origins apply. */
export function offchainRequests({ settings, stack }: Pick<Context, 'settings' | 'stack'>): OffchainRequest {
  const { guard, refuses } = createOriginRules(
    { settings, onReload() {} },
    { suffix: 'eth', isOurs: () => false },
  )
  const client = createHttpClient({ connectionsMax: 4, idleConnectionMs: 10_000, guard })
  stack.defer(() => client.close())
  return async (text, json) => {
    const url = URL.parse(text)
    const fail = (why: string): never => {
      throw new Fault(
        'net/unreachable',
        `The off-chain server ${url?.host ?? ''} of the name failed: ${why}.`,
        {
          meaning: 'The resolver contract of this name takes its records from a server (CCIP-Read).',
          hint: 'Try again later. origin.ports and origin.privateNetworks say which servers may be asked.',
        },
      )
    }
    if (url === null || !/^https?:$/.test(url.protocol)) return fail('its URL is invalid')
    const refusal = refuses(url.origin)
    if (refusal !== undefined) fail(refusal)
    const post = json === undefined ? {} : ({ method: 'POST', body: json, headers: jsonFields } as const)
    const { status, body } = await client
      .request(url.href, { ...post, bytesMax: answerBytesMax, totalMs: offchainMs })
      .catch((error: Error) => fail(error.message))
    if (status !== 200) fail(`it answered with status ${status}`)
    return body?.toString('utf8') ?? fail('its answer is too long')
  }
}

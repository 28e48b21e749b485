// The stored values of a site, for its owner.

import type { JsonRoute } from '../../../base/api/response.ts'
import type { ResponseOf } from '../../../base/api/route.ts'
import { Fault } from '../../../base/fault.ts'
import { callEdge, type EdgeCall, type EdgeEndpoint, endpointOf } from '../../../base/io/edge-client.ts'
import { signedGrant } from '../../../client/access/signed-grant.ts'
import { askInTurn } from '../../../client/edges/ask-in-turn.ts'
import type { PrivateEdges } from '../../../client/io/private-edges.ts'
import type { NetworkEdge } from '../../../client/network/network-profile.ts'
import { cidOf } from '../../../client/publish/point-name.ts'
import type { OpenChain } from '../../../client/wallet/chain-access.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import { valuesRoot } from '../../../registry-contract/signed/upload-grant.ts'
import { valueBytesMax, valuesApi } from '../api/values.ts'

export type ListedValues = ResponseOf<typeof valuesApi.list>
export type HomeEdge = ResponseOf<typeof valuesApi.home> & { readonly isSilent?: boolean }

const grantMs = 10 * 60_000
const answerMs = 15_000
/** Enough for the largest value at 2 Mbit/s. */
const transferMs = 150_000

/** Access to a site's values and databases. */
export interface ValueAccess {
  readonly name: string
  readonly edges: readonly EdgeEndpoint[]
  /** Returns a grant that is valid for some minutes. */
  readonly authorize: () => Promise<string>
}

/** Only edges that the owner admits get the requests. Faults: chain/*, wallet/*, net/unreachable. */
export async function openValueAccess(
  chain: OpenChain,
  channel: PrivateEdges,
  live: readonly NetworkEdge[],
  name: string,
): Promise<ValueAccess> {
  const { zonehash } = await readName(chain.reader, chain.addresses, name)
  // Every publication loads this module, and only one with migrations needs the zones and trusted edges.
  const { admittedEdges } = await import('../../../client/edges/edges-of-site.ts')
  const { edges, keys } = await admittedEdges(chain, live, name, cidOf(zonehash))
  const wallet = await chain.openWallet()
  let grant = { renewAt: 0, text: '' }
  return {
    name,
    edges: edges.map(edge => channel.encrypted({ ...endpointOf(edge), keys })),
    async authorize() {
      const terms = { name, root: valuesRoot, untilAt: Date.now() + grantMs, holder: channel.holder }
      if (Date.now() > grant.renewAt)
        grant = { renewAt: Date.now() + grantMs / 2, text: await signedGrant(wallet, terms) }
      return grant.text
    },
  }
}

/** All methods throw the Faults of the edges. */
export class SiteValues {
  readonly #access: ValueAccess

  constructor(access: ValueAccess) {
    this.#access = access
  }

  list(range: { prefix: string; after: string; countMax: number }): Promise<ListedValues> {
    return this.#ask(valuesApi.list, range)
  }

  async get(key: string): Promise<Buffer> {
    return Buffer.from((await this.#ask(valuesApi.get, { key }, transferMs)).value, 'base64')
  }

  async put(key: string, value: Uint8Array, replaces?: string): Promise<void> {
    if (value.length > valueBytesMax)
      throw new Fault(
        'bytes/too-large',
        `a value can have at most ${valueBytesMax} bytes, not ${value.length}`,
      )
    await this.#ask(
      valuesApi.put,
      { key, value: Buffer.from(value).toString('base64'), replaces },
      answerMs + Math.ceil((transferMs * value.length) / valueBytesMax),
    )
  }

  async delete(key: string): Promise<void> {
    await this.#ask(valuesApi.put, { key, value: null })
  }

  home(edge: string | undefined): Promise<HomeEdge> {
    return this.#ask(valuesApi.home, { edge }, 2 * answerMs)
  }

  async #ask<R extends JsonRoute>(
    route: R,
    body: EdgeCall<R>['body'],
    timeoutMs = answerMs,
  ): Promise<ResponseOf<R>> {
    const { name, edges, authorize } = this.#access
    const call = { params: { name }, body, authorization: await authorize(), timeoutMs }
    return askInTurn(edges, edge => callEdge(edge, route, ...([call] as never)))
  }
}

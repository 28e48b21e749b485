// Gives a team's API token one TSIG key for all its domains (resolver/changes/key-log.ts).

import { hkdfSync } from 'node:crypto'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { createWallet } from '../../registry-contract/io/wallet/wallet.ts'
import { certificateText } from '../../resolver/changes/change.ts'
import { keyAlgorithm, keyAuthor, keyStatement } from '../../resolver/changes/change-key.ts'
import { keyLogName } from '../../resolver/changes/key-log.ts'
import { edgesInRegistry } from '../edges/registry-from-edges.ts'
import { chooseEdges } from '../trust/choose-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { chooseAdmitted } from './choose-admitted.ts'
import { type Admission, recipientsOf, sealSecret } from './give-secrets.ts'
import { RemoteZone } from './remote-zone.ts'

export interface TsigRequest {
  readonly privateKey: string
  /** Team account, on an open network. */
  readonly team?: string | undefined
  /** Edges that get the secret, and so can change every domain of the key. A private network admits all. */
  readonly edges?: Admission | undefined
  readonly onWarning?: (text: string) => void
}

export interface Tsig {
  readonly name: string
  readonly algorithm: string
  /** In base64. */
  readonly secret: string
  /** Key file for BIND and `nsupdate -k`. */
  readonly fileText: string
}

/** Edges see a key with the next block. */
const claimMs = 30_000

/**
 * Sets up TSIG for an on-chain key with the scope dns. Idempotent. Returns undefined if no edge is admitted. Faults:
 * those of `RemoteZone`, chain/*.
 */
export async function setUpTsig(chain: OpenChain, request: TsigRequest): Promise<Tsig | undefined> {
  const { rpc, addresses } = chain
  const { privateKey, team, edges = isPrivateNetwork(addresses) ? 'all' : undefined } = request
  if (edges === undefined) return undefined
  const wallet = await createWallet({ rpc, chainId: addresses.chainId, key: { privateKey } })
  const network = networkIdOf(addresses)
  const id = { network, domain: keyLogName(wallet.address), owner: team ?? wallet.address }
  const secret = Buffer.from(
    hkdfSync('sha256', Buffer.from(privateKey.slice(2), 'hex'), network, 'inxt TSIG secret', 32),
  )
  const { by } = keyAuthor(secret)
  // A key belongs to no site, so on an open network its list names today's edges.
  const named =
    edges === 'all' && !isPrivateNetwork(addresses) ? await chooseEdges(chain, 'a key', { edges }) : edges
  const admitted =
    named === 'all' ? { edges: named } : await chooseAdmitted(chain, named, undefined, request.onWarning)
  const grant = {
    ...sealSecret(id, by, secret, await recipientsOf(chain, id.domain, admitted)),
    name: 'tsig',
    names: [],
    types: [],
    certificate: await wallet.sign(certificateText(network, by)),
  }
  const isOwner = (account: string): boolean => account === wallet.address
  const zone = await RemoteZone.open(id, await edgesInRegistry(chain), {
    claimMs,
    readOwners: async () => isOwner,
  })
  await zone.change(
    { by: 'owner', sign: text => wallet.sign(text) },
    'give the secret to the edges',
    draft => {
      if (draft.log.keys.length === 0) Object.assign(draft.extras, admitted, { grant })
    },
  )
  const name = id.domain
  return {
    name,
    algorithm: keyAlgorithm,
    secret: secret.toString('base64'),
    fileText: keyStatement(name, secret),
  }
}

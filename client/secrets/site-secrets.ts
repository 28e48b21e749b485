// The secrets of a site: values for its functions that only the edges of the site can read.

import { utf8 } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { timeAfter } from '../../base/ordered-time.ts'
import { sealBox } from '../../overlay/io/sealed-box.ts'
import { publicKeyOf } from '../../overlay/peer-id.ts'
import { isPrivateNetwork } from '../../registry-contract/deployment/known-chains.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import {
  isEnvName,
  previewMark,
  secretBytesMax,
  secretsPurpose,
  secretText,
} from '../../registry-contract/signed/site-secret.ts'
import { secretsRoot } from '../../registry-contract/signed/upload-grant.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import { requireRight } from '../access/rights.ts'
import { signedGrant } from '../access/signed-grant.ts'
import { askInTurn } from '../edges/ask-in-turn.ts'
import { admittedEdges } from '../edges/edges-of-site.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import { type ApproveSite, createSite, requireCreatable } from '../names/site-for-secrets.ts'
import { labelOf, openWayToEdges, type SignedRequest } from '../operations/signed-request.ts'
import { cidOf } from '../publish/point-name.ts'
import { openChainOf } from '../publish/publication-session.ts'
import { copiesNeeded } from '../publish/store-copies.ts'
import type { TrustChoice } from '../trust/choose-edges.ts'
import { readTrust } from '../trust/read-trust.ts'
import { planTrust } from '../trust/require-trust.ts'

export interface SecretRequest extends SignedRequest, Pick<TrustChoice, 'edges'> {
  readonly site: string
  /** Use preview secrets instead of those of the live site. */
  readonly isPreview?: boolean | undefined
  /** The number of edges that must store the change. The default is 2, or 1 with one edge. */
  readonly copies?: number | undefined
}

export interface SetSecretsRequest extends SecretRequest {
  /** The values by their names in `env`. A function is called only if the secret can be sent. */
  readonly values: Readonly<Record<string, string | (() => Promise<string>)>>
  /** Registers the name if it is new, so that secrets can precede the first publication. A function is asked first. */
  readonly create?: ApproveSite | false | undefined
}

export interface ListedSecret {
  readonly key: string
  readonly isPreview: boolean
  /** The time of the last change, in ms since the epoch. */
  readonly at: number
  /** The account that made this change. */
  readonly by?: string | undefined
}

const grantMs = 60_000
const timeoutMs = 10_000
/** A third signature is needed only if somebody else changes the same secret meanwhile. */
const signaturesMax = 3

/** Lists the names of the secrets. Nobody can read their values. Faults: access/denied, net/unreachable. */
export async function listSecrets(
  request: SignedRequest & { readonly site: string },
): Promise<ListedSecret[]> {
  const name = await labelOf(request.site)
  await using stack = new AsyncDisposableStack()
  const { edges, wallet, holder } = await openWayToEdges(request, stack)
  const authorization = await signedGrant(wallet, {
    name,
    root: secretsRoot,
    untilAt: Date.now() + grantMs,
    holder,
  })
  const { secrets } = await askInTurn(edges, edge =>
    callEdge(edge, publisherApi.secretNames, { params: { name }, authorization, timeoutMs }),
  ).catch(async error => {
    if (isFault(error, 'net/unreachable') && (await trustsNoEdge(request, name))) return { secrets: [] }
    throw error
  })
  return secrets.map(secret => {
    const isPreview = secret.key.startsWith(previewMark)
    return { ...secret, key: secret.key.slice(isPreview ? previewMark.length : 0), isPreview }
  })
}

/** Such a site, which is static, has no edge that could store a secret. */
async function trustsNoEdge(request: SignedRequest, name: string): Promise<boolean> {
  const { edges } = request.network
  await using chain = await openChainOf(request, edges)
  return !isPrivateNetwork(chain.addresses) && (await readTrust(chain, edges, name)) === undefined
}

/**
 * Sets or replaces secrets. On an open network, the site must have trusted edges, or get them now. Faults:
 * input/invalid, input/declined, access/denied, name/taken, secret/refused, net/unreachable.
 */
export async function setSecrets(request: SetSecretsRequest): Promise<void> {
  const given = Object.entries(request.values)
  for (const [key, value] of given) {
    requireKey(key)
    if (typeof value !== 'function') requireValue(key, value)
  }
  const name = await labelOf(request.site)
  await change(name, request, async () => {
    const values: Change[] = []
    for (const [key, value] of given)
      values.push([key, typeof value === 'function' ? requireValue(key, await value()) : value])
    return values
  })
}

/** Deletes a secret, if it exists. Faults as `setSecrets`. */
export async function deleteSecret(request: SecretRequest & { readonly key: string }): Promise<void> {
  requireKey(request.key)
  await change(await labelOf(request.site), { ...request, create: false }, async () => [[request.key, null]])
}

function requireKey(key: string): void {
  if (!isEnvName(key))
    throw new Fault('input/invalid', `${JSON.stringify(key)} cannot be the name of a secret`, {
      hint: 'Use letters, digits and "_", such as API_KEY. KV and ASSETS are reserved.',
    })
}

function requireValue(key: string, value: string): string {
  // Decoding turns invalid UTF-8 into this character.
  if (value.includes('\ufffd')) throw new Fault('input/invalid', `the value of ${key} is not in UTF-8`)
  const bytes = Buffer.byteLength(value)
  if (bytes === 0 || bytes > secretBytesMax)
    throw new Fault(
      'input/invalid',
      `the value of ${key} has ${bytes} bytes; it must have 1 to ${secretBytesMax}`,
    )
  return value
}

type Change = readonly [key: string, value: string | null]

async function change(
  name: string,
  request: SecretRequest & Pick<SetSecretsRequest, 'create'>,
  changesFor: () => Promise<readonly Change[]>,
): Promise<void> {
  const { edges: live } = request.network
  await using chain = await openChainOf(request, live)
  const [{ zonehash, expiresAt }, wallet] = await Promise.all([
    readName(chain.reader, chain.addresses, name),
    chain.openWallet(),
  ])
  const create = expiresAt === 0 && request.create
  if (create) await requireCreatable(chain, wallet.address, name, create)
  else await requireRight(chain, wallet.address, 'secrets', name)
  const channel = await PrivateEdges.open(chain)
  const copies = copiesNeeded(live.length, request.copies)
  const trust = await planTrust(chain, request, name)
  const changes = await changesFor()
  if (create) await createSite(chain, request, name)
  await trust.store()
  const admitted = await admittedEdges(chain, live, name, create ? undefined : cidOf(zonehash))
  const { network } = channel.holder
  const send = async (key: string, value: string | null, at: number): Promise<void> => {
    const secret = { key, value, at, network }
    const signature = await wallet.sign(secretText(name, secret))
    const message = utf8(JSON.stringify({ ...secret, signature, copies }))
    await askInTurn(admitted.edges, async ({ addresses: [address = ''], httpPort }) => {
      const { peer } = await channel.prove({ address, keys: admitted.keys })
      const edge = channel.encrypted({ address, httpPort, keys: admitted.keys })
      const body = sealBox(message, publicKeyOf(peer), secretsPurpose)
      return callEdge(edge, publisherApi.setSecret, { params: { name }, body, timeoutMs })
    })
  }
  for (const [key, value] of changes)
    for (let at: number | undefined = Date.now(), signatures = 1; at !== undefined; signatures++)
      at = await send(request.isPreview ? previewMark + key : key, value, at).then(
        () => undefined,
        error => {
          const later = isFault(error, 'secret/refused') ? error.details?.['changedAt'] : undefined
          if (typeof later !== 'number' || signatures === signaturesMax) throw error
          return timeAfter([later], Date.now())
        },
      )
}

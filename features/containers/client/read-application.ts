// Reads a published application, and the state of its machines.

import { buffer } from 'node:stream/consumers'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { readBlocksFrom } from '../../../client/io/read-blocks-from-edges.ts'
import type { Network } from '../../../client/network/network-profile.ts'
import { openToRead } from '../../../client/network/open-to-read.ts'
import { bestUrl, siteUrls } from '../../../client/publish/site-urls.ts'
import type { OpenWallet } from '../../../client/wallet/chain-access.ts'
import { parseCid } from '../../../content/dag/cid.ts'
import { readFile as readFileContent } from '../../../content/dag/read-file.ts'
import { resolvePath } from '../../../content/dag/resolve-path.ts'
import { applicationFile } from '../../../edge/sites/applications.ts'
import { type ApplicationResponse, hostingApi } from '../api.ts'
import { type Application, parseApplication } from '../service/application.ts'
import { areVolumesApart } from '../service/engine-choice.ts'

export type Published = Application & { readonly states: ApplicationResponse['machines'] }

const askMs = 3000

export function urlOf({ suffix, edges }: Pick<Network, 'suffix' | 'edges'>, name: string): string {
  return bestUrl(siteUrls(`${name}.${suffix}`, edges))!
}

/** Returns the machines and services of an application, as the first edge sees them. Faults: name/invalid, net/*. */
export async function readApplication(network: Network, name: string): Promise<ApplicationResponse> {
  const asked = network.edges.map(edge =>
    callEdge(edge, hostingApi.application, { params: { name }, timeoutMs: askMs }),
  )
  return Promise.any(asked).catch(({ errors }: AggregateError) => {
    throw errors.find(error => isFault(error, 'name/invalid')) ?? errors[0]
  })
}

/** The version that is published now; undefined if there is none. */
export async function readBefore(
  network: Network,
  name: string,
  openWallet?: OpenWallet,
): Promise<Published | undefined> {
  try {
    const { root, machines } = await readApplication(network, name)
    return { ...parseApplication(await readPublished(network, root, openWallet)), states: machines }
  } catch (error) {
    if (isFault(error, 'name/invalid')) return undefined
    throw error
  }
}

export async function readPublished(
  network: Network,
  root: string,
  openWallet?: OpenWallet,
): Promise<string> {
  await using chain = await openToRead(network, openWallet)
  using reader = readBlocksFrom(network.edges, chain)
  const { get } = reader
  const found = await resolvePath(get, parseCid(root), applicationFile)
  if (found.kind !== 'file') throw new Fault('content/missing', `${root} contains no ${applicationFile}`)
  return (await buffer(readFileContent({ get, cid: found.cid }))).toString('utf8')
}

/** Fault input/invalid if the version `root` is an application that would not find the data of the published one. */
export async function refuseVolumeMove(
  network: Network,
  name: string,
  root: string,
  openWallet?: OpenWallet,
): Promise<void> {
  const before = await readBefore(network, name, openWallet).catch(error =>
    isFault(error, 'net/unreachable') ? error : withoutFault(error),
  )
  const next =
    before && (await readPublished(network, root, openWallet).then(parseApplication).catch(withoutFault))
  if (next === undefined) return
  // Slow edges must not let an application skip the check.
  if (isFault(before)) throw before
  if (!areVolumesApart(before!, next)) return
  throw new Fault(
    'input/invalid',
    `that version of ${name} has its volumes elsewhere, without the newer data`,
    {
      hint: 'Deploy its Compose file instead, which keeps the current volumes.',
    },
  )
}

// `inxt edge join` for an open network, where a stake takes the place of the invitation.

import { edgeApi } from '../../../base/api/edge.ts'
import { Fault, isFault, withoutFault } from '../../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { poll } from '../../../base/io/poll.ts'
import { openHint } from '../../../client/checks/check-running-edge.ts'
import { withRegisteredEdges } from '../../../client/edges/registry-from-edges.ts'
import { readSource } from '../../../client/io/network-list.ts'
import {
  addressesOf,
  type Network,
  readNetwork,
  withOwnRpc,
} from '../../../client/network/network-profile.ts'
import { edgeAccount } from '../../../client/server/edge-settings.ts'
import { openChain } from '../../../client/wallet/chain-access.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { ownEndpoint } from '../../../config/listen-addresses.ts'
import { peerKeyOf } from '../../../registry-contract/built-in/signatures.ts'
import { type Addresses, networkIdOf } from '../../../registry-contract/deployment/contract-addresses.ts'
import { noteEarlier, promptFor } from '../../open-chain.ts'
import { printWarning } from '../../terminal.ts'
import { awaitFunds, type FundsOptions, walletAddressOf } from './await-funds.ts'
import { authorityOf, chainDefaults, provideWallet } from './open-network-settings.ts'
import type { ServerSetup, SetupOptions } from './server-setup.ts'

const askedMax = 32
const answerMs = 3000
/** Other edges read a new entry within half a minute, and check its ports within another minute. */
const listing = { withinMs: 180_000, pauseMs: 1000, pauseMsMax: 5000 }

/** `source` is a domain, or the URL or file of a profile. A server that has joined needs none. */
export async function joinOpenNetwork(
  server: ServerSetup,
  source: string | undefined,
  options: SetupOptions & FundsOptions,
): Promise<void> {
  const { data, joined } = server
  // A container runs this command at every start, even while the domain is down.
  const isKnown = source === undefined || (source === joined?.suffix && server.hasSettingsFile)
  const network = isKnown ? undefined : await readOpenNetwork(source, options.rpc, joined)
  const addresses = network?.addresses ?? joined!
  if (joined !== undefined && (joined.builtIn || networkIdOf(joined) !== networkIdOf(addresses)))
    throw server.foreignFolder()
  const { suffix } = addresses
  const edges = network?.edges.flatMap(({ peerKey, ...edge }) => (peerKey ? { ...edge, peerKey } : [])) ?? []
  const derived = await server.derive({
    suffix,
    edges,
    authority: authorityOf(suffix),
    ofOpenNetwork: chainDefaults(data, server.oldSettings, network),
  })
  const { settings } = derived
  const { rpc, wallet: walletFile, passphraseFile } = edgeAccount(data, settings)
  const open = () =>
    openChain({
      rpc,
      addresses: joined ?? addresses,
      walletFile,
      passphrase: promptFor({ passphraseFile }),
      onEarlier: noteEarlier,
    })
  // A wrong endpoint must stop the set-up before it writes anything.
  if (joined === undefined || rpc !== server.oldSettings['chain.rpc'])
    await (await open())[Symbol.asyncDispose]()
  if (settings['chain.publicRpc'] === '')
    printWarning(
      'the profile that this edge serves names no Ethereum endpoint, so its users must bring their own. ' +
        'To name a public one, add --set chain.publicRpc=URL',
    )
  const prepared = await server.prepare(derived, edges)
  await provideWallet(settings)
  const wallet = await walletAddressOf(settings)
  const faucet = (network ?? (await readNetwork(data).catch(withoutFault)))?.faucet
  const edge = { data, settings, wallet, faucet, peerKey: peerKeyOf(prepared.key), openChain: open }
  await server.finish(joined ?? addresses, prepared, false, {
    faucet,
    fields: { wallet },
    beforeStart: () =>
      awaitFunds(edge, options).catch(error => {
        // New settings must apply while the endpoint is down. A container must also start after `inxt edge leave`.
        const isPassable =
          isFault(error, 'chain/unreachable') || (options.foreground && isFault(error, 'chain/edge-left'))
        if (joined === undefined || !isPassable) throw error
        printWarning(error.message)
        return false
      }),
    afterStart: () => awaitListing(server, settings),
  })
}

/** Returns the profile with the edges that answer. A server that has joined has no use for them. */
async function readOpenNetwork(
  source: string,
  rpc: string | undefined,
  joined: Addresses | undefined,
): Promise<Network & { addresses: Addresses }> {
  const profile = withOwnRpc(await readSource(source), rpc)
  const addresses = await addressesOf(profile)
  if (addresses.builtIn !== undefined)
    throw new Fault(
      'input/invalid',
      `${addresses.suffix} is a private network, which admits edges by invitation`,
      {
        hint: 'Run `sudo inxt network invite edge` on one of its servers, and `sudo inxt edge join INVITATION` here.',
      },
    )
  if (joined !== undefined) return { ...profile, addresses, edges: [] }
  const { edges } = await withRegisteredEdges(profile).catch(error => {
    // Without an endpoint, the set-up would go on with the default of chain.rpc.
    if (isFault(error, 'input/invalid')) throw error
    return withoutFault(error) ?? profile
  })
  const statuses = await statusesOf(edges)
  return { ...profile, addresses, edges: edges.filter((_, i) => statuses[i] !== undefined) }
}

/** Asks the first entries, because an edge lists the lapsed ones last. */
function statusesOf(edges: readonly EdgeEndpoint[]) {
  const ask = (edge: EdgeEndpoint) =>
    callEdge(edge, edgeApi.status, { timeoutMs: answerMs }).catch(withoutFault)
  return Promise.all(edges.map((edge, i) => (i < askedMax ? ask(edge) : undefined)))
}

/** An edge cannot tell by itself whether it is reachable. Fault net/unreachable. */
async function awaitListing({ terminal }: ServerSetup, settings: Settings): Promise<void> {
  const own = settings['edge.address']
  const { edges } = await callEdge(ownEndpoint(settings), edgeApi.edges)
  const others = edges
    .map(edge => ({ ...edge, address: edge.addresses[0]! }))
    .filter(edge => edge.address !== own)
  const statuses = await statusesOf(others)
  const running = others.filter((_, i) => statuses[i] !== undefined)
  if (running.length === 0)
    return printWarning(
      'no other edge answers, so none has checked the ports of this one. Run `inxt doctor` later.',
    )
  await terminal.step('other edges list it in DNS', async () => {
    const isListed = async () => (await statusesOf(running)).some(status => status?.serving.includes(own))
    if (await poll(listing, isListed)) return
    throw new Fault('net/unreachable', `no other edge lists ${own} in DNS`, {
      meaning: 'The edge is registered and runs, but gets no visitors.',
      hint: `${openHint} \`inxt doctor\` looks for other causes.`,
    })
  })
}

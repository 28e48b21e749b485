// The end of a set-up: it waits until the edge serves, and says what has changed and what the operator must change.

import { type EdgeStatus, edgeApi, isFailing } from '../../../base/api/edge.ts'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { poll } from '../../../base/io/poll.ts'
import { parseIpv6 } from '../../../base/ip-address.ts'
import type { Steps } from '../../../client/operations/progress.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { ownEndpoint } from '../../../config/listen-addresses.ts'
import { EdgeRpc } from '../../../registry-contract/built-in/io/edge-rpc.ts'
import { offerWalletFile } from '../../../registry-contract/built-in/io/offer-keys.ts'
import type { Addresses } from '../../../registry-contract/deployment/contract-addresses.ts'
import { healthApi } from '../../../services/health/api/health.ts'
import { createTerminal, printJson, printWarning, type Terminal } from '../../terminal.ts'
import { findRecordChanges, printRecordChanges } from '../network/record-changes.ts'
import { awaitZones } from './await-zones.ts'
import { warnOfSandbox } from './check-sandbox.ts'
import type { DerivedSettings } from './derive-settings.ts'
import { keyFileIn } from './server-files.ts'
import type { ReportedOffer } from './server-part.ts'
import { logHint, type ServicePaths } from './systemd-service.ts'

/** What a command adds to the report of the setup. */
export interface Additions {
  readonly fields?: object
  print?(terminal: Terminal): void
}

interface Outcome extends DerivedSettings {
  readonly paths: ServicePaths
  readonly addresses: Addresses
  readonly isChanged: boolean
  readonly isRunning: boolean
  /** The release that has served from the folder until this start. */
  readonly upgradedFrom: string | undefined
  /** With --hosting, the machine as publishers see it. */
  readonly offer: ReportedOffer | undefined
}

/** Other edges notice a new one within seconds, and check its ports within a minute. */
const servingMs = 180_000
const selfTestMs = 60_000
const originsMs = 60_000

/** Resolves when DNS names the edge, and the registry has its present addresses. Fault net/unreachable. */
export async function awaitServing(
  settings: Settings,
  peerKey: string,
  isService: boolean,
  steps: Steps,
): Promise<void> {
  const own = ownEndpoint(settings)
  const isRegistered = async (): Promise<boolean> => {
    const { edges = [] } = (await callEdge(own, edgeApi.edges).catch(withoutFault)) ?? {}
    const [address, ipv6 = ''] = edges.find(edge => edge.peerKey === peerKey)?.addresses ?? []
    return address === settings['edge.address'] && isSameIpv6(ipv6, settings['edge.ipv6'])
  }
  let status: EdgeStatus | undefined
  const readStatus = async () => (status = await callEdge(own, edgeApi.status).catch(withoutFault))
  const patience = { withinMs: servingMs, pauseMs: 500 }
  const registered = await poll(
    patience,
    async () => (await readStatus()) && (await isRegistered()) && status,
  )
  if (registered !== undefined) await awaitZones(registered, readStatus, steps)
  const serving =
    registered &&
    (await poll(
      patience,
      async () => (await readStatus())?.serving.includes(settings['edge.address']) && status,
    ))
  if (serving !== undefined) {
    const tried = serving.sandbox
      ? serving
      : await poll({ withinMs: selfTestMs, pauseMs: 500 }, async () => {
          const latest = await callEdge(own, edgeApi.status).catch(withoutFault)
          return latest?.sandbox && latest
        })
    if (tried !== undefined) return warnOfSandbox(tried)
    return printWarning('the edge has not run its test function yet. `sudo inxt doctor` shows the result.')
  }
  const problem = status?.problems.find(isFailing)
  throw new Fault(
    'net/unreachable',
    problem?.what ??
      (status ? 'DNS does not list this edge at all its addresses' : 'the edge does not answer'),
    {
      meaning: 'The edge is set up, but does not serve yet.',
      hint: `\`inxt doctor\` looks for the cause. ${isService ? logHint : ''}`.trim(),
    },
  )
}

/** The firewall of an origin may admit only the earlier edges. */
export async function warnOfOrigins(settings: Settings): Promise<void> {
  const answer = await callEdge(ownEndpoint(settings), healthApi.tryOrigins, { timeoutMs: originsMs }).catch(
    withoutFault,
  )
  const addresses = [settings['edge.address'], settings['edge.ipv6']].filter(Boolean).join(' and ')
  for (const { site, target, reason } of answer?.failing ?? [])
    printWarning(
      `the origin ${target} of ${site} fails from this server: ${reason}. If it has a firewall, admit ${addresses}.`,
    )
}

const isSameIpv6 = (one: string, other: string): boolean => `${parseIpv6(one)}` === `${parseIpv6(other)}`

export async function reportSetup(
  { paths, addresses, settings, changes, last, isChanged, isRunning, offer, upgradedFrom }: Outcome,
  additions: Additions,
  { json }: { readonly json: boolean },
): Promise<void> {
  const { suffix } = addresses
  const own = ownEndpoint(settings)
  await offerWalletFile(addresses, keyFileIn(paths.data))
  // The parent zone of an open network is not its operators' to change.
  const records = isRunning && addresses.builtIn ? await recordChangesAt(settings, addresses) : undefined
  if (offer?.warning) printWarning(offer.warning)
  if (json) {
    const statusUrl = `http://${own.address}:${own.httpPort}${edgeApi.status.path}`
    const address = settings['edge.address']
    const ipv6 = settings['edge.ipv6']
    const fields = { suffix, address, ipv6, statusUrl, ...paths, changes, offer: offer?.json, upgradedFrom }
    return printJson({
      ...fields,
      isChanged: isChanged || upgradedFrom !== undefined,
      ...records,
      ...additions.fields,
    })
  }
  const terminal = createTerminal()
  const { line } = terminal
  if (upgradedFrom !== undefined) line(`\n  This edge of ${suffix} was upgraded from inxt ${upgradedFrom}.`)
  else if (!isChanged) line(`\n  This server is an edge of ${suffix} already. Nothing was changed.`)
  else if (isRunning && !addresses.builtIn)
    line(`\n  This server is an edge of ${suffix}. Back up its keys now: they control its stake.`)
  if (Object.keys(changes).length > 0) line()
  for (const [name, value] of Object.entries(changes)) line(`  ${name} is now ${value || 'empty'}`)
  if (isChanged && last['edge.ipv6']?.isFound && settings['edge.ipv6'] !== '')
    line(
      `\n  The firewall must open the same ports for ${settings['edge.ipv6']}. --ipv6 none turns IPv6 off.`,
    )
  if (offer !== undefined) line(`\n  ${offer.text}`)
  if (records !== undefined) printRecordChanges(terminal, suffix, records)
  else if (!isRunning) line(`\n  Start the edge: inxt edge --data ${paths.data} --config ${paths.config}`)
  additions.print?.(terminal)
  line()
}

async function recordChangesAt(settings: Settings, addresses: Addresses) {
  const { edges } = await callEdge(ownEndpoint(settings), edgeApi.edges)
  const rpc = new EdgeRpc(settings['chain.rpc'])
  return findRecordChanges({ rpc, addresses }, edges, settings).finally(() => rpc.close())
}

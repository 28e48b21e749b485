// What `inxt doctor --resolver` shows: whether the settings apply, whether names resolve, and the services of others
// that this resolver uses.

import { isUrl } from '../../base/io/download-lists.ts'
import {
  type Checks,
  failed,
  notApplicable,
  nothingFound,
  orElse,
  warning,
} from '../../client/checks/check-result.ts'
import {
  beaconList,
  checkServices,
  endpointList,
  ensLists,
  ipfsLists,
} from '../../client/checks/outside-services.ts'
import type { Settings } from '../../config/all-settings.ts'
import { rcodes, types } from '../../resolver/wire/codes.ts'
import { type Name, parseName, rootName } from '../../resolver/wire/name.ts'
import type { ResolverStatus } from '../api/status.ts'
import type { NetworkRecursor } from '../recursive/io/network-recursor.ts'
import { parseForwarder } from '../recursive/parse-forwarders.ts'
import type { ResolverNetwork } from './network-names.ts'

/** Only a resolver with a gateway has `settings`, and uses ENS and IPFS. */
export async function checkResolver(
  recursor: NetworkRecursor,
  status: Pick<ResolverStatus, 'configuration' | 'lists'>,
  network: ResolverNetwork | undefined,
  settings: Settings | undefined,
) {
  const lists = settings === undefined ? [] : [...ensLists(settings), ...ipfsLists(settings)]
  if (network !== undefined && network.addresses.builtIn === undefined) {
    const { chainId, contracts } = network.addresses
    const urls = network.endpoints.map(({ url }) => url).join()
    lists.push(
      endpointList('--rpc', urls, chainId, contracts.NameRegistry.address),
      beaconList('--beacon', network.beacons ?? ''),
    )
  }
  const [names, forwarders, services] = await Promise.all([
    checkNames(recursor),
    checkForwarders(recursor),
    checkServices(lists),
  ])
  return [...checkSettings(status), names, ...forwarders, ...services]
}

function checkSettings({ configuration, lists }: Pick<ResolverStatus, 'configuration' | 'lists'>): Checks {
  const { problem, addressProblems } = configuration
  const stays = 'The last working settings stay in force until you correct this.'
  const retried = 'The resolver works without it, and uses it as soon as it can.'
  const results = [
    ...(problem ? [failed('settings', `the configuration file is not applied: ${problem}`, stays)] : []),
    ...addressProblems.map(what => warning('address', what, retried)),
    ...lists.flatMap(({ file, problem }) =>
      problem && !isUrl(file)
        ? warning('list', problem, 'Restore or correct the file, or remove its entry.')
        : [],
    ),
  ]
  return orElse(results, nothingFound)
}

async function checkForwarders(recursor: NetworkRecursor): Promise<Checks> {
  if (recursor.status().forwarders.length === 0) return notApplicable
  const reports = (await recursor.testForwarders()).filter(({ forwarder }) => forwarder !== '')
  const results = reports.map(({ forwarder, domain, isFallback, problem }) => {
    const name = isFallback ? 'fallback' : 'forwarder'
    // People paste the result into reports.
    const subject = `${parseForwarder(forwarder).label}${domain && ` for ${domain}`}`
    if (problem === null) return { name, state: 'ok', what: `${subject} answers`, hint: '' } as const
    const hasOther = reports.some(other => other.domain === domain && other.problem === null)
    const hint = 'Correct or remove it, on the page or in the configuration file.'
    return {
      name,
      state: hasOther || isFallback ? 'warning' : 'failed',
      what: `${subject} ${problem}`,
      hint,
    } as const
  })
  return orElse(results, notApplicable)
}

async function checkNames(recursor: NetworkRecursor) {
  const { isAnswered, reason } = await lookUp(recursor, rootName, types.SOA)
  // A forwarder may refuse questions about the root, and still answer those of users.
  const isForwarded = recursor.status().route.kind === 'forwarder'
  if (isAnswered || (isForwarded && (await lookUp(recursor, parseName('example.com'), types.A)).isAnswered))
    return { name: 'names', state: 'ok', what: recursor.status().route.text, hint: '' } as const
  const what = reason?.text || 'no name server answers'
  return {
    name: 'names',
    state: 'failed',
    what,
    hint: '`inxt resolver status` shows the servers that were asked.',
  } as const
}

async function lookUp(recursor: NetworkRecursor, name: Name, type: number) {
  const found = await recursor.resolve(name, type, { isRefresh: true })
  const { rcode, reason, isCached } = recursor.explain(name, found)
  // If no server answers, the cache does.
  return { isAnswered: rcode === rcodes.NOERROR && !isCached, reason }
}

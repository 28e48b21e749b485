// The history of a private network: the chain, the logs of domains, and what edges know about sites and problems.

import { Fault, isFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { printableText } from '../../base/text/printable-text.ts'
import { dayMs } from '../../base/time-units.ts'
import { authorOf, ChainHistory } from '../../registry-contract/built-in/io/describe-changes.ts'
import { idOf } from '../../registry-contract/names/devices.ts'
import { domainHash } from '../../registry-contract/names/domain-claims.ts'
import { childNode } from '../../registry-contract/names/label.ts'
import { nameOf } from '../../registry-contract/names/rights.ts'
import type { Roster, RosterEvent } from '../../registry-contract/names/roster.ts'
import { activityRoot, allSites, secretsRoot } from '../../registry-contract/signed/upload-grant.ts'
import type { PastProblem } from '../../services/monitoring/api.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import { signedGrant } from '../access/signed-grant.ts'
import { listDnsChanges, newestDnsChanges } from '../domains/list-domains.ts'
import { askInTurn } from '../edges/ask-in-turn.ts'
import { reportIncomplete } from '../edges/incomplete-list.ts'
import { edgesInRegistry } from '../edges/registry-from-edges.ts'
import { PrivateEdges } from '../io/private-edges.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import type { SignedRequest } from '../operations/signed-request.ts'
import { cidOf, followsText } from '../publish/point-name.ts'
import { ruleHistory } from '../rules/rule-changes.ts'
import { RuleEdges } from '../rules/rule-edges.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { signsSilently } from '../wallet/signs-silently.ts'
import { type HistoryEntry, merge } from './timeline.ts'

export interface History {
  /** Newest first. */
  readonly changes: readonly HistoryEntry[]
  /** The problems of the last 90 days that concern the caller, newest first. */
  readonly problems: readonly PastProblem[]
  /** Descriptions of changes that could not be read. */
  readonly gaps: readonly string[]
}

/** `isCut` is false for a gap that the caller's rights explain. */
type Part = Omit<History, 'problems'> & Partial<History> & { readonly isCut?: boolean }

const isOutage = ({ code }: Fault): boolean => /^(net|edge|chain)\//.test(code)

export interface HistoryRequest extends Pick<SignedRequest, 'onIncomplete'> {
  /** Site, domain, member, device or key. An ambiguous name matches all of them. */
  readonly subject?: string | undefined
  readonly limit: number
  /** Whether to include what needs the signature of the chain's wallet: activity, and a site's secrets and rules. */
  readonly hasSecrets?: boolean
}

interface Subjects {
  readonly label: string | undefined
  readonly domains: readonly string[]
  readonly accounts: readonly string[]
}

const limitMax = 1000
const grantMs = 60_000
const timeoutMs = 10_000

/** Faults: input/invalid, edge/failed, and those of the chain. */
export async function readHistory(chain: OpenChain, request: HistoryRequest): Promise<History> {
  const { subject, limit } = request
  if (limit < 1 || limit > limitMax) throw new Fault('input/invalid', `--limit must be from 1 to ${limitMax}`)
  const history = await ChainHistory.open(chain.rpc, chain.addresses)
  const subjects = subject === undefined ? undefined : findSubjects(history, subject)
  const label = request.hasSecrets ? subjects?.label : undefined
  const [onChain, ...parts]: [HistoryEntry[], ...Part[]] = await Promise.all([
    chainChanges(chain, history, subjects, limit),
    recordChanges(chain, history, subjects, limit),
    ...(request.hasSecrets ? [activity(chain, request, history.team.people)] : []),
    ...(label === undefined
      ? []
      : [secretChanges(chain, history.team.people, label), ruleChanges(chain, label)]),
  ])
  if (parts.some(({ isCut }) => isCut)) reportIncomplete(request, 'an edge did not send its changes')
  const others = parts.flatMap(({ changes }) => changes).sort((a, b) => b.at - a.at)
  const changes = merge(onChain, others).slice(0, limit)
  const isAboutMember = subjects?.domains.length === 0 && subjects.label === undefined
  return {
    changes: changes.map(entry => withDevice(history.team.people, entry)),
    problems: isAboutMember ? [] : parts.flatMap(({ problems = [] }) => problems),
    gaps: parts.flatMap(({ gaps }) => gaps),
  }
}

function withDevice(roster: Roster, entry: HistoryEntry): HistoryEntry {
  const device = roster.devices.get(entry.account ?? '')
  return device ? { ...entry, device: { id: idOf(device.account), name: printableText(device.name) } } : entry
}

function findSubjects({ team, claims }: ChainHistory, typed: string): Subjects {
  const word = typed.toLowerCase()
  const accounts = team.people.accountsOf(typed)
  const domains = claims.flatMap(({ name, site }) =>
    name === word || team.labelOf(site) === word ? name : [],
  )
  const label = team.ownersOf(word).length > 0 ? word : undefined
  if (label !== undefined || domains.length + accounts.length > 0)
    return { label, domains: [...new Set(domains)], accounts }
  const among = team.isPartial ? ' that you have a right to see' : ''
  throw new Fault(
    'input/invalid',
    `there is no site, domain, member, device or key ${JSON.stringify(typed.slice(0, 80))}${among}`,
    {
      hint: '`inxt sites`, `inxt network members`, `inxt network device list` and `inxt key list` show their names.',
    },
  )
}

async function chainChanges(
  { addresses }: OpenChain,
  history: ChainHistory,
  subjects: Subjects | undefined,
  limit: number,
): Promise<HistoryEntry[]> {
  const filter = subjects && {
    senders: [...subjects.accounts],
    subjects: [
      ...(subjects.label === undefined ? [] : [childNode(addresses.suffixNode, subjects.label)]),
      ...subjects.domains.map(domain => domainHash(domain)!),
    ],
    isMeant: (event: RosterEvent) => concerns(history.team.people, event, subjects),
  }
  return (await history.changes({ ...filter, limit })).map(({ contenthash, ...change }) => {
    const version = contenthash && (followsText(contenthash) ?? cidOf(contenthash))
    return version ? { ...change, what: `${change.what}: ${version}` } : change
  })
}

function concerns(roster: Roster, event: RosterEvent, { label, domains, accounts }: Subjects): boolean {
  const fields = event.kind === 'changed' ? event.change : event
  const account = 'account' in fields ? fields.account : 'member' in fields ? fields.member : ''
  if (accounts.includes(account) || accounts.includes(authorOf(event))) return true
  if (event.kind === 'joined') {
    const inviter = roster.invitation(event.invitation ?? '')?.by ?? ''
    return roster.devices.get(inviter) !== undefined && accounts.includes(inviter)
  }
  if (event.kind !== 'changed') return false
  const reach = roster.key(account) ?? event.change
  const sites = 'sites' in reach && reach.sites !== 'all' ? reach.sites : []
  return (
    ('domains' in reach && reach.domains.some(domain => domains.includes(domain))) ||
    (label !== undefined && (sites.includes(label) || roster.deployKey(label, account) !== undefined))
  )
}

async function recordChanges(
  chain: OpenChain,
  { team }: ChainHistory,
  subjects: Subjects | undefined,
  limit: number,
): Promise<Part> {
  const { accounts = [], domains } = subjects ?? {}
  const isWhole = (domain: string): boolean => domains?.includes(domain) ?? true
  const claims = team.readableClaims().filter(({ name }) => isWhole(name) || accounts.length > 0)
  const { changes, unread } =
    (subjects === undefined && !team.isPartial && (await newestDnsChanges(chain, limit))) ||
    (await listDnsChanges(chain, claims, accounts.length > 0 ? undefined : limit))
  const wanted = changes.filter(({ domain, by }) => isWhole(domain) || accounts.includes(by))
  return {
    changes: wanted.slice(0, limit).map(({ at, by, keyName, domain, note, difference }) => ({
      at,
      account: by,
      by: keyName === undefined ? nameOf(team.people, by) : printableText(`the key ${keyName} of ${domain}`),
      what: printableText(`changed the records of ${domain}: ${note}`),
      difference,
    })),
    gaps: unread.map(domain => `no edge answers with the records of ${domain}`),
  }
}

/** Returns the last problems of a week, or none if the wallet would ask for a passphrase. */
export async function recentProblems(chain: OpenChain | Fault, edge: NetworkEdge | undefined) {
  if (isFault(chain) || !edge || !chain.addresses.builtIn || !(await signsSilently(chain))) return []
  const { problems } = await activity(chain, { limit: 10 }, undefined, [edge])
  return problems.filter(({ lastAt }) => lastAt > Date.now() - 7 * dayMs)
}

/** Asks every edge by default, because a new entry may not have spread yet. */
async function activity(chain: OpenChain, query: HistoryRequest, roster?: Roster, asked?: NetworkEdge[]) {
  const { subject, limit } = query
  const faults: Fault[] = []
  const noteGap = (error: unknown): undefined => {
    if (!isFault(error)) throw error
    faults.push(error)
  }
  const askAll = async () => {
    const [wallet, edges] = await Promise.all([chain.openWallet(), asked ?? edgesInRegistry(chain)])
    const channel = await PrivateEdges.open(chain)
    const untilAt = Date.now() + grantMs
    const terms = { name: allSites, root: activityRoot, untilAt, holder: channel.holder }
    const request = { query: { subject, limit }, authorization: await signedGrant(wallet, terms), timeoutMs }
    return await Promise.all(
      edges.map(edge => callEdge(channel.encrypted(edge), publisherApi.activity, request).catch(noteGap)),
    )
  }
  const answers = (await askAll().catch(noteGap)) ?? []
  const entries = answers.flatMap(answer => answer?.entries ?? [])
  // Each edge merges the accounts of all, but one that is new or was away may lack some.
  const [problems = []] = answers.map(answer => answer?.problems ?? []).sort((a, b) => b.length - a.length)
  const distinct = new Map(entries.map(entry => [`${entry.at} ${entry.by} ${entry.what}`, entry]))
  const changes = Array.from(distinct.values(), ({ at, by, what }) => ({
    at,
    account: by,
    by: nameOf(roster, by),
    what: printableText(what),
  }))
  const gaps = faults.map(({ message }) => `previews, SQL, deletions and commands may be missing: ${message}`)
  return { changes, problems, gaps, isCut: faults.some(isOutage) }
}

/** Edges keep only the last change of each secret. */
async function secretChanges(chain: OpenChain, roster: Roster, name: string): Promise<Part> {
  try {
    const [wallet, edges] = await Promise.all([chain.openWallet(), edgesInRegistry(chain)])
    const channel = await PrivateEdges.open(chain)
    const terms = { name, root: secretsRoot, untilAt: Date.now() + grantMs, holder: channel.holder }
    const request = { params: { name }, authorization: await signedGrant(wallet, terms), timeoutMs }
    const { secrets } = await askInTurn(edges, edge =>
      callEdge(channel.encrypted(edge), publisherApi.secretNames, request),
    )
    const changes = secrets.map(({ key, at, by }) => ({
      at,
      account: by,
      by: by === undefined ? 'somebody' : nameOf(roster, by),
      what: printableText(`set the secret ${key} of ${name}`),
    }))
    return { changes, gaps: [] }
  } catch (error) {
    return missingPart(`the secrets of ${name}`, error)
  }
}

async function ruleChanges(chain: OpenChain, name: string): Promise<Part> {
  try {
    const [wallet, edges] = await Promise.all([chain.openWallet(), edgesInRegistry(chain)])
    const site = await RuleEdges.open({ chain, wallet, edges, name })
    return { changes: ruleHistory(name, (await site.read()).changes, site.rights.nameOf), gaps: [] }
  } catch (error) {
    return missingPart(`the rules of ${name}`, error)
  }
}

function missingPart(what: string, error: unknown): Part {
  if (!isFault(error)) throw error
  return { changes: [], gaps: [`${what} are not listed: ${error.message}`], isCut: isOutage(error) }
}

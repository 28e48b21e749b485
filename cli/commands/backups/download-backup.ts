// Fetches a backup from a partner with nothing but its name and the recovery key. The partner is not trusted.

import { lookup } from 'node:dns/promises'
import { writeFile } from 'node:fs/promises'
import { isIP } from 'node:net'
import { join } from 'node:path'
import { inTurn } from '../../../base/concurrency/in-turn.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import { callEdge, type EdgeEndpoint } from '../../../base/io/edge-client.ts'
import { keyAt } from '../../../base/io/pinned/dial.ts'
import { pairHosts } from '../../../base/name-server-pair.ts'
import type { ScratchFolder } from '../../../services/backups/io/scratch-folder.ts'
import type { TeamState } from '../../../services/backups/state-changes.ts'
import { type BackupLabel, partnerApi, partnerLimits } from '../../../services/partners/api.ts'
import { genuineLabels, genuineState, newestFirst } from '../../../services/partners/backups/backup-label.ts'
import { sha256Of } from '../../../services/partners/io/backup-files.ts'
import { partsOf, stateAtEdge } from '../../../services/partners/io/download-parts.ts'
import { PartnerKey } from '../../../services/partners/partner-key.ts'
import { printWarning } from '../../terminal.ts'

interface Wanted {
  /** Name or address, with the HTTP port unless that is 80. */
  readonly partner: string
  readonly seed: string
  /** Number of newer backups to pass over. */
  readonly skip: number
}

interface Download {
  readonly file: string
  readonly seed: string
  /** Whether the owner had stopped sending changes, so that neither the state nor the backup is its last one. */
  readonly isStalled: boolean
  /** Without it and without `whyNoState`, the newest backup is later than the state. */
  readonly state?: TeamState
  readonly whyNoState?: string
}

type Listed = Awaited<ReturnType<typeof listAt>>

/** Faults: net/unreachable, access/denied, content/missing, content/mismatch, store/full. */
export async function downloadBackup(
  { partner, seed, skip }: Wanted,
  scratch: ScratchFolder,
): Promise<Download> {
  const key = new PartnerKey(seed)
  const results = await Promise.allSettled((await edgesOf(partner)).map(edge => listAt(edge, key)))
  const lists = results.flatMap(result => (result.status === 'fulfilled' ? result.value : []))
  const failures = results.flatMap(result => (result.status === 'rejected' ? result.reason : []))
  if (lists.length === 0) throw failures[0]
  for (const { message } of failures) printWarning(`one edge may have a newer backup: ${message}`)
  const all = lists.flatMap(({ backups }) => backups)
  const labels = [...new Map(all.sort(newestFirst).map(label => [label.mac, label])).values()]
  const label = labels[skip]
  const nobody = new Fault('content/missing', `${partner} has ${labels.length || 'none'} of your backups`, {
    meaning: 'Nothing was restored.',
    hint: labels.length > 0 ? 'Use a lower number for --skip.' : exportHint,
  })
  if (label === undefined) throw nobody
  await scratch.requireRoom(label.bytes)
  const file = join(scratch.path, 'backup')
  const download = async ({ edge }: Listed): Promise<string> => {
    await writeFile(
      file,
      partsOf(label, offset => callEdge(edge, partnerApi.readBackup, { body: { label, offset }, timeoutMs })),
    )
    if ((await sha256Of(file)) === label.sha256) return file
    throw new Fault('content/mismatch', `the backup at ${edge.address} is damaged or altered`, {
      meaning: 'Nothing was restored.',
      hint: `--skip ${skip + 1} takes the backup before it.`,
    })
  }
  const holders = lists.filter(({ backups }) => backups.some(({ mac }) => mac === label.mac))
  await inTurn(holders, download, { isPassedOver: error => isFault(error), nobody })
  return {
    file,
    seed,
    isStalled: lists.some(({ sendsState }) => !sendsState),
    ...(await downloadState(lists, labels[0]!, seed)),
  }
}

async function downloadState(
  lists: readonly Listed[],
  backup: BackupLabel,
  seed: string,
): Promise<Pick<Download, 'state' | 'whyNoState'>> {
  const [label] = lists.flatMap(({ state }) => state ?? []).sort(newestFirst)
  if (label === undefined) return { whyNoState: 'the partner has no changes for this key' }
  if (label.number < backup.number && label.createdAt < backup.createdAt) return {}
  const download = ({ edge, state }: Listed): Promise<TeamState> =>
    stateAtEdge(edge.address, state!, seed, offset =>
      callEdge(edge, partnerApi.readState, { body: { offset }, timeoutMs }),
    )
  // Each edge gets a series of its own, so the next newest stands in for a damaged one.
  const holders = lists
    .filter(({ state }) => state?.number === label.number)
    .sort((a, b) => newestFirst(a.state!, b.state!))
  const nobody = new Fault('content/missing', 'no edge has the changes')
  return inTurn(holders, download, { isPassedOver: error => isFault(error), nobody }).then(
    state => ({ state }),
    error => (isFault(error) ? { whyNoState: error.message } : Promise.reject(error)),
  )
}

const timeoutMs = 60_000
const exportHint = 'Its team can export your zones and public sites: see docs/features/partners-recovery.md.'

async function edgesOf(partner: string): Promise<EdgeEndpoint[]> {
  const { hostname = '', port = '' } =
    URL.parse(partner.includes('://') ? partner : `http://${partner}`) ?? {}
  // The registrar shows the partner as its name server.
  const hosts = isIP(hostname) ? [hostname] : pairHosts(hostname.replace(/^[ab]\.ns\./, ''))
  const found = await Promise.all(hosts.map(host => lookup(host, { all: true, family: 4 }).catch(() => [])))
  const addresses = [...new Set(found.flat().map(({ address }) => address))].slice(0, partnerLimits.edgesMax)
  if (addresses.length > 0) return addresses.map(address => ({ address, httpPort: Number(port || 80) }))
  throw new Fault('net/unreachable', `DNS has no address for ${hosts.join(' or ')}`, {
    meaning: 'Nothing was restored.',
    hint: "Use the suffix of the partner's network, its name server at your registrar, or its IPv4 address.",
  })
}

async function listAt(server: EdgeEndpoint, key: PartnerKey) {
  const peerKey = await keyAt(server)
  const edge = { ...server, peerKey, ownKey: key.privateKey }
  const answer = callEdge(edge, partnerApi.backups)
  const backups = await genuineLabels(key, answer).catch(cause => {
    if (!isFault(cause, 'access/denied')) throw cause
    throw new Fault(cause.code, `${server.address} has no partnership with this recovery key`, {
      meaning: 'Each partnership has its own key, and its end deletes the backups.',
      hint: `Check the name of the partner. ${exportHint}`,
    })
  })
  const { state, sendsState } = await answer
  return { edge, backups, state: genuineState(key, state), sendsState }
}

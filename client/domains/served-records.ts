// Finds the records that a domain has now, wherever they are: in its log, in a published zone file, or at its
// previous provider. Operations compare with them before they change anything.

import { Fault } from '../../base/fault.ts'
import type { EdgeEndpoint } from '../../base/io/edge-client.ts'
import { readName } from '../../registry-contract/io/read-name.ts'
import { beginZone } from '../../resolver/changes/begin-zone.ts'
import type { Author } from '../../resolver/changes/change-key.ts'
import type { ChangeLog } from '../../resolver/changes/change-log.ts'
import type { Draft } from '../../resolver/changes/draft.ts'
import type { RecordSet } from '../../resolver/changes/record-sets.ts'
import { isPresigned } from '../../resolver/changes/zone-records.ts'
import { cidOf } from '../publish/point-name.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import type { DomainSession } from './domain-session.ts'
import { keyOctets, keysIn } from './guard-domain.ts'
import { type PublishedFile, readPublishedFile } from './published-file.ts'
import type { RemoteZone } from './remote-zone.ts'
import type { ReplacedRecords } from './replaced-records.ts'

export interface ServedRecords {
  readonly sets: readonly RecordSet[]
  /** Zone file that the edges serve instead of the log's record sets. */
  readonly file: PublishedFile | undefined
  /** The changes that led to `sets`, as far as the log or the file has them. */
  readonly history?: ReplacedRecords | undefined
}

/** Returns the zone file that the chain names for a site. Faults: chain/*. */
export async function fileOnChain(
  { reader, addresses }: OpenChain,
  edges: readonly EdgeEndpoint[],
  label: string | undefined,
): Promise<PublishedFile | undefined> {
  const root = label === undefined ? undefined : cidOf((await readName(reader, addresses, label)).zonehash)
  return root === undefined ? undefined : readPublishedFile(edges, root)
}

/** The order is that of services/domains/domain-zones.ts. A file that cannot be read may be that of the domain. */
export async function servedRecords(
  domain: string,
  log: ChangeLog | undefined,
  edges: readonly EdgeEndpoint[],
  onChain: () => Promise<PublishedFile | undefined>,
): Promise<ServedRecords> {
  if (log?.hasZone) return { sets: log.recordSets(), file: undefined, history: log.changes }
  const root = log?.settings.published
  const found = await (root ? readPublishedFile(edges, root) : onChain())
  const file = (found?.zone ?? domain) === domain ? found : undefined
  return { sets: file?.sets ?? [], file, history: file?.replaced }
}

export function recordsOf(session: DomainSession): Promise<ServedRecords> {
  const { domain, zone, network } = session
  const onChain = async () => fileOnChain(await session.chain(), network.edges, (await session.claim()).label)
  return servedRecords(domain, zone.log, network.edges, onChain)
}

/**
 * Returns the first step of an edit, which gives a domain without records its zone. Fault input/invalid if that would
 * replace a published zone file.
 */
export async function zoneOpener(session: DomainSession): Promise<(draft: Draft) => void> {
  const { domain, zone, key } = session
  if (zone.log.hasZone || key !== undefined) return () => {}
  if ((await recordsOf(session)).file === undefined) return beginZone
  throw new Fault('input/invalid', `${domain} is served from a published zone file`, {
    meaning: 'A single record would replace all of that file.',
    hint: `Edit the file and publish it again, or move it in: inxt domain import ${domain} FILE`,
  })
}

/**
 * Names the zone file of the chain in the log of its domain, so that the domain keeps it when the chain changes. Fault
 * edge/failed unless every edge has the change.
 */
export async function keepFileInLog(
  zone: RemoteZone,
  author: Author,
  { root }: PublishedFile,
): Promise<void> {
  // An earlier run may have reached only some edges, so the same file is named again.
  if (zone.log.hasZone || (zone.log.settings.published || root) !== root) return
  const { unconfirmed } = await zone.change(author, 'keep the zone file', draft => {
    draft.extras.published = root
  })
  if (unconfirmed.length === 0) return
  throw new Fault(
    'edge/failed',
    `${unconfirmed.join(', ')} did not store the zone of ${zone.log.id.domain}`,
    {
      meaning: 'These edges would serve the domain without its records, so the chain was not changed.',
      hint: 'Try again when they are up to date.',
      terminalHint: '`inxt status` shows their versions.',
    },
  )
}

/** Returns the DNSKEY records of the owner that edges serve now. */
export async function servedKeys(session: DomainSession): Promise<Uint8Array[]> {
  const { log } = session.zone
  if (log.hasZone && !isPresigned(log)) return keyOctets(log.settings.signing?.keys ?? [])
  return keysIn((await recordsOf(session)).sets) ?? []
}

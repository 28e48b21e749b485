// The notes by which edges serve the previews and kept versions of a site (registry-contract/signed/version-note.ts).

import { type Fault, isFault, withoutFault } from '../../base/fault.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { timeAfter } from '../../base/ordered-time.ts'
import { parseCid } from '../../content/dag/cid.ts'
import type { GetBlock } from '../../content/dag/resolve-path.ts'
import { branchLabel, versionLabel } from '../../edge/sites/version-hosts.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import { MissingHistory } from '../../registry-contract/io/contract-logs.ts'
import { hasEverActed, may } from '../../registry-contract/names/rights.ts'
import { findEarlierCode } from '../../registry-contract/signed/earlier-code.ts'
import {
  keptVersionsMax,
  messageLengthMax,
  type NotedVersion,
  type VersionNote,
} from '../../registry-contract/signed/noted-versions.ts'
import { noteText, signerOfNote } from '../../registry-contract/signed/version-note.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import { readRights, type SiteRights } from '../access/rights.ts'
import { callAsMember } from '../io/as-member.ts'
import type { NetworkEdge } from '../network/network-profile.ts'
import { lastPublication } from '../team/live-publisher.ts'
import type { OpenChain } from '../wallet/chain-access.ts'
import { registrationWaiter } from './await-registration.ts'
import type { FileChange } from './compare-versions.ts'
import { keepEarlierCode } from './keep-earlier-code.ts'
import { type Account, cidOf, type OwnedName, requirePointed } from './point-name.ts'
import type { Delivery } from './store-copies.ts'
import { readAccess } from './version-access.ts'

type NoteSession = Delivery & {
  readonly account: Account
  readonly isTeam: boolean
  readonly rights: Pick<SiteRights, 'nameOf'>
  readonly blocks: { readonly get: GetBlock }
}

/** Public metadata, except in a team. */
export type VersionSource = Omit<NotedVersion, 'root'>

/** The subject of the commit stands in for a missing message, but only where it is not public. */
export type GitSource = VersionSource & { readonly subject?: string }

export function withSubjects(
  versions: readonly (NotedVersion & GitSource)[],
  isTeam: boolean,
): NotedVersion[] {
  return versions.map(({ subject, ...version }) =>
    isTeam && subject && version.message === undefined ? { ...version, message: subject } : version,
  )
}

export interface SentNote {
  /** Edges that now serve the note's versions. */
  readonly edges: readonly NetworkEdge[]
  /** Error from the last edge that rejected the note. */
  readonly refusal: Fault | undefined
  /** Only a preview expires. */
  readonly expiresAt: number | undefined
}

const edgesAsked = 3
const timeoutMs = 5000

/** Returns the host of a version, or undefined if the name of the site is too long for one. */
export function versionHost(root: string, name: string, suffix: string): string | undefined {
  const label = versionLabel(root, name)
  return label && `${label}.ipfs.${suffix}`
}

export function branchHost(branch: string | undefined, name: string, suffix: string): string | undefined {
  const label = branch && branchLabel(branch, name)
  return label && `${label}.ipfs.${suffix}`
}

/** Returns the notes that publishers of the name have signed, the newest first. Faults: chain/*. */
export async function readNotes(
  chain: OpenChain,
  edges: readonly NetworkEdge[],
  name: string,
): Promise<VersionNote[]> {
  return (await readNoteList(chain, edges, name)).notes
}

export interface NoteList {
  readonly notes: VersionNote[]
  /** Times that the next list of kept versions must exceed. */
  readonly listedAt: readonly number[]
  /** Earlier code that edges accept. Signing any other again could give its author the files of another site. */
  readonly codeRoots?: readonly string[]
  /** Whether the notes were read ahead. Edges then refuse a list that would replace a later one. */
  readonly isEarly?: boolean
}

/** `rights` saves reading them. Faults: chain/*. */
export async function readNoteList(
  chain: OpenChain,
  edges: readonly NetworkEdge[],
  name: string,
  rights?: SiteRights,
): Promise<NoteList> {
  const answers = await askForNotes(chain, edges, name)
  const notes = await signedNotes(chain, name, answers, rights)
  const codeRoots = answers.flatMap(answer => answer?.codeRoot ?? [])
  return { notes, listedAt: answers.map(answer => answer?.listedAt ?? 0), codeRoots }
}

/** As `readNotes`, and the earlier lists of kept versions. Faults: chain/*. */
export async function readNotesWithPast(
  chain: OpenChain,
  edges: readonly NetworkEdge[],
  name: string,
): Promise<{ notes: VersionNote[]; past: VersionNote[] }> {
  const answers = await askForNotes(chain, edges, name, { past: 'true' })
  const lists = answers.map(answer => ({ notes: answer?.past ?? [] }))
  const [notes, past] = await Promise.all([
    signedNotes(chain, name, answers, undefined),
    signedNotes(chain, name, lists, undefined),
  ])
  return { notes, past }
}

function askForNotes(
  chain: OpenChain,
  edges: readonly NetworkEdge[],
  name: string,
  query: { readonly past?: 'true' } = {},
) {
  const ask = (edge: NetworkEdge) =>
    callAsMember(chain, edge, publisherApi.keptVersions, { params: { name }, query, timeoutMs }).catch(
      withoutFault,
    )
  return Promise.all(edges.slice(0, edgesAsked).map(ask))
}

async function signedNotes(
  chain: OpenChain,
  name: string,
  answers: Awaited<ReturnType<typeof askForNotes>>,
  rights: SiteRights | undefined,
): Promise<VersionNote[]> {
  const notes = new Map(
    answers.flatMap(answer => answer?.notes ?? []).map(note => [JSON.stringify(note), note]),
  )
  if (notes.size === 0) return []
  const { record, team } = rights ?? (await readRights(chain, name))
  const target = { label: name, owner: record.owner, delegate: record.delegate }
  const signed = [...notes.values()].map(note => ({
    note,
    by: signerOfNote(networkIdOf(chain.addresses), name, note),
  }))
  // The list of kept versions outlasts the rights of its signer, and a preview does not.
  const isOfPublisher = ({ note, by }: (typeof signed)[number]): boolean =>
    note.isPreview
      ? may(team, by, 'publish-previews', target, Date.now())
      : hasEverActed(team, by, target, 'publish')
  // A deploy key that has been replaced may have published the live version.
  const lastBy = signed.every(isOfPublisher) ? undefined : await liveSigner(chain, name)
  return signed
    .flatMap(one =>
      isOfPublisher(one) || (lastBy && one.by === lastBy && !one.note.isPreview) ? one.note : [],
    )
    .sort((a, b) => b.at - a.at)
}

/** Without the history, a list cannot be told from a forged one, which must not stop a publication. */
async function liveSigner(chain: OpenChain, name: string): Promise<string | undefined> {
  try {
    return (await lastPublication(chain, name))?.by
  } catch (error) {
    if (!(error instanceof MissingHistory)) throw error
    const why = `${chain.rpc.host} does not tell whether its signer has published the site`
    chain.onWarning?.(`A list of kept versions of ${name} is ignored, because ${why}.`)
    return undefined
  }
}

export interface NextLiveVersion {
  readonly root: string
  /** Without it, the version keeps what an earlier note says about it. */
  readonly source?: VersionSource | undefined
  readonly dropEarlier?: boolean | undefined
  /** Takes the earlier versions offline, but keeps their files. */
  readonly newKey?: boolean | undefined
  /** Dates the list, so that an overlapping job can tell which of the two started later. */
  readonly startedAt?: number | undefined
  /** Differences from the live version, whose removed code stays. */
  readonly changes?: readonly FileChange[] | undefined
}

/**
 * Tells the edges which versions the site keeps. Call it before the name changes. The earlier versions go offline if
 * the next one may keep out visitors whom they let in. Returns whether that happened. Their files are deleted only on
 * request, or if the site becomes encrypted. Faults: publish/conflict, chain/*, wallet/*.
 */
export async function keepVersions(
  session: NoteSession,
  name: OwnedName,
  { root, source, dropEarlier, newKey, startedAt, changes }: NextLiveVersion,
  { notes, listedAt, codeRoots, isEarly }: NoteList,
): Promise<SentNote & { readonly droppedEarlier: boolean }> {
  const live = cidOf(name.contenthash)
  // Edges keep one list. If a colleague has published meanwhile, replacing it would take all earlier versions offline.
  if (notes.some(note => !note.isPreview && note.versions[0]?.root !== live))
    await requirePointed(session.account, name.label, name.contenthash, parseCid(root))
  const last = notes.find(note => !note.isPreview && note.versions.some(version => version.root === live))
  const kept = last?.versions ?? (live === undefined ? [] : [{ root: live }])
  const earlier = kept.filter(version => version.root !== root)
  const isDeleted = dropEarlier === true || name.becomesEncrypted === true
  const isDropped =
    earlier.length > 0 &&
    (isDeleted || name.mayBecomeEncrypted || newKey === true || (await addsGuard(session, live!, root)))
  const known = notes.flatMap(({ versions }) => versions).find(version => version.root === root)
  const given = source ?? (known && withAuthor(session, name.label, known, notes))
  const { branch: _, ...first } = { ...(root === live ? republished(kept, root, given) : given), root }
  // See `deletesEarlier` for the repeated root.
  const listed = [first, ...(isDeleted ? [{ root }] : isDropped ? [] : earlier)].slice(0, keptVersionsMax)
  const found = findEarlierCode(kept)
  const code = found && codeRoots?.includes(found.root) ? found : undefined
  const versions =
    isDeleted || isDropped || live === undefined
      ? listed
      : await keepEarlierCode(session, listed, { name: name.label, live, code, changes })
  const at = timeAfter([last?.at ?? 0, ...listedAt], startedAt ?? Date.now())
  const condition = isEarly ? { listedAt: Math.max(0, ...listedAt) } : {}
  const sent = await sendNote(session, name.label, { at, isPreview: false, versions }, condition).catch(
    error => {
      // A contract cannot sign a note. It publishes without one, unless earlier versions must go offline.
      if (isDropped || !session.account.wallet.print || !isFault(error, 'wallet/refused')) throw error
      return { edges: [], refusal: error, expiresAt: undefined }
    },
  )
  const isIgnored = (isDropped || dropEarlier === true) && sent.edges.length === 0
  if (isIgnored)
    await session.steps.note(
      `no edge has dropped the earlier versions: ${sent.refusal?.message ?? 'none answers'}`,
    )
  return { ...sent, droppedEarlier: isDropped && !isIgnored }
}

/** The history names whoever makes a version live, so the message of a colleague's preview must name its author. */
function withAuthor(
  { account, rights }: NoteSession,
  name: string,
  version: NotedVersion,
  notes: readonly VersionNote[],
): NotedVersion {
  const { root, message } = version
  const preview = notes.find(
    ({ isPreview, versions: [first] }) => isPreview && first!.root === root && first!.message === message,
  )
  if (preview === undefined || message === undefined) return version
  const author = rights.nameOf(signerOfNote(networkIdOf(account.chain.addresses), name, preview)!)
  if (author === rights.nameOf(account.wallet.address)) return version
  const credit = ` (preview by ${author})`
  const room = messageLengthMax - credit.length
  return {
    ...version,
    message: (message.length > room ? `${message.slice(0, room - 1).toWellFormed()}…` : message) + credit,
  }
}

/** The live files add no publication, so the last one keeps its message. The gate needs the newest commit, though. */
function republished(kept: readonly NotedVersion[], root: string, source?: VersionSource): VersionSource {
  const { commit, isModified } = source ?? {}
  return { ...kept.find(version => version.root === root), ...(commit && { commit, isModified }) }
}

/** A version that cannot be read counts as one without guards. */
async function addsGuard({ blocks }: NoteSession, live: string, next: string): Promise<boolean> {
  if (live === next) return false
  const guardsOf = async (root: string) =>
    (await readAccess(blocks.get, parseCid(root)).catch(withoutFault))?.guards ?? new Set<string>()
  const wanted = await guardsOf(next)
  return wanted.size > 0 && !wanted.isSubsetOf(await guardsOf(live))
}

/** Signs a note and sends it to every live edge. Faults: wallet/*, publish/conflict. */
export async function sendNote(
  { account, monitor, isTeam }: NoteSession,
  name: string,
  given: Omit<VersionNote, 'signature'>,
  query: { readonly listedAt?: number } = {},
): Promise<SentNote> {
  const note = { ...given, versions: withSubjects(given.versions, isTeam) }
  const signature = await account.wallet.sign(noteText(networkIdOf(account.chain.addresses), name, note))
  let refusal: Fault | undefined
  const expiries = new Map<NetworkEdge, number | undefined>()
  const live = monitor.live()
  const whenRegistered = registrationWaiter(monitor, name)
  const sending = live.map(async edge => {
    const call = {
      params: { name },
      query,
      body: { ...note, signature },
      timeoutMs,
      signal: monitor.signalOf(edge),
    }
    try {
      expiries.set(
        edge,
        (await whenRegistered(() => callEdge(edge, publisherApi.keepVersions, call))).expiresAt,
      )
    } catch (error) {
      if (!isFault(error) || error.code === 'publish/conflict') throw error
      refusal = error
    }
  })
  await Promise.all(sending)
  const times = [...expiries.values()].filter(at => at !== undefined)
  return {
    edges: live.filter(edge => expiries.has(edge)),
    refusal,
    expiresAt: times.length > 0 ? Math.min(...times) : undefined,
  }
}

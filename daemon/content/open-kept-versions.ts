// Connects the kept versions (kept-versions.ts) to the registry, the store, and the table of signed statements.

import { join } from 'node:path'
import { LRUCache } from 'lru-cache'
import * as v from 'valibot'
import { Fault, withoutFault } from '../../base/fault.ts'
import { realClock } from '../../base/io/clock.ts'
import { startInterval } from '../../base/io/interval.ts'
import { realClockHistory } from '../../base/io/real-clock-history.ts'
import { openStateFile } from '../../base/io/state-file.ts'
import { parseCid } from '../../content/dag/cid.ts'
import { deniedFault } from '../../content/deny/guard-blocks.ts'
import type { Routes, Site } from '../../edge/dependencies.ts'
import { serve } from '../../edge/serve-route.ts'
import { splitVersionLabel } from '../../edge/sites/version-hosts.ts'
import { networkIdOf } from '../../registry-contract/deployment/contract-addresses.ts'
import { findEarlierCode } from '../../registry-contract/signed/earlier-code.ts'
import type { VersionNote } from '../../registry-contract/signed/noted-versions.ts'
import { signerOfNote } from '../../registry-contract/signed/version-note.ts'
import { agreedSenders } from '../../services/access/agreed-calls.ts'
import type { Caller } from '../../services/access/key-check.ts'
import type { SiteAccess } from '../../services/access/site-access.ts'
import type { ChainPart } from '../../services/chain/chain-part.ts'
import type { ContentPart } from '../../services/content/content-part.ts'
import type { EdgeContext } from '../../services/edge-context.ts'
import type { StatementPart } from '../../services/io/open-statements.ts'
import { decodeRoot, type Network } from '../../services/live-network.ts'
import { publisherApi } from '../../services/publish/api/publisher.ts'
import { copyRoutes } from '../../services/publish/copy-routes.ts'
import type { Previews } from '../../services/publish/io/previews.ts'
import { KeptVersions } from '../../services/publish/kept-versions.ts'
import { historyFile, LiveHistory } from '../../services/publish/live-history.ts'
import {
  listSubject,
  type NoteRules,
  noteKind,
  type StoredNote,
  trimNotes,
} from '../../services/publish/note-statements.ts'
import { openPastLists } from '../../services/publish/past-lists.ts'
import type { SharedStatements } from '../../services/statement-exchange.ts'
import type { Activity } from '../../services/team/activity.ts'

export interface VersionsPart {
  readonly kept: KeptVersions
  readonly routes: Routes
  /** Whether a version was live in a team, whoever published it. Ask `kept.mayRun` first, which reads the chain. */
  readonly keepsFiles: (label: string, root: string) => boolean
  /** Returns the version that the first label of a host names. Fault net/unreachable if their list is damaged. */
  find(hostLabel: string): Promise<Site | undefined>
  /** Calls `action` as soon as a note is stored. The change of the network follows later, once for a batch. */
  onNote(action: () => void): void
  /** Whether the chain shows that the name has pointed to the root, or the root is its earlier code. */
  wasEverLive(label: string, root: string): Promise<boolean>
  /** Returns the signers of the list of kept versions, and of the previews that an account may see. */
  readonly noteSignersOf: (account: string, label: string) => string[]
  guardPreviews(guard: PreviewGuard): void
}

interface PreviewGuard {
  /** A Fault refuses the new preview or earlier code. */
  requireVersion(signer: string, root: string): Promise<void>
  /** Returns the only signer whose previews the caller may see, or undefined if it may see all. */
  onlySignerFor(caller: Caller, label: string): Promise<string | undefined>
}

interface Parts {
  readonly activity: Activity | undefined
  readonly network: Network
  readonly content: ContentPart
  readonly chain: ChainPart
  readonly statements: StatementPart
  readonly access: Pick<SiteAccess, 'caughtUp' | 'confirmRights'>
}

const askedAgainMs = 10_000
/** Visitors choose the names, so only this many are asked for in `askedAgainMs`. */
const askedMax = 100
const readAheadMs = 500
const batchMs = 100

async function openLiveHistory({ folder, log, stack }: EdgeContext, { network, chain }: Parts) {
  const parse = (json: unknown) => (v.is(historyFile, json) ? json.versions : undefined)
  const text = (): string => JSON.stringify({ version: 1, versions: history.save() })
  const file = await openStateFile(join(folder, 'live-history.json'), { parse, text }, log)
  stack.defer(() => file.close())
  const sendersOf = agreedSenders(chain.endpoints, chain.addresses, chain.changeBlocks)
  const history: LiveHistory = new LiveHistory({
    read: (label, root) => sendersOf(label, contenthash => decodeRoot(contenthash) === root),
    sequenceOf: label => network.name(label)?.sequence,
    isTrusted(label, account) {
      if (network.may(account, 'publish', label)) return true
      // Without a team, an heir keeps the versions of a former owner who is still a member.
      const team = network.team()
      const isFormerOwner = network.ownersOf(label)?.includes(account) === true && !team.isRemoved(account)
      return isFormerOwner && team.rosterOf(network.name(label)!.owner) === undefined
    },
    now: realClock.now,
    restored: file.restored,
    onChange: file.write,
  })
  return history
}

/** Reads who made the earlier versions live, for one name at a time. Returns the function that makes a name due. */
function readAhead({ log, stack }: EdgeContext, network: Network, kept: KeptVersions, history: LiveHistory) {
  const due = new Set(kept.labels())
  const unreadOf = (label: string): string[] =>
    kept.earlierVersions(label).filter(root => !history.has(label, root))
  const readNext = async (): Promise<void> => {
    for (const label of due) {
      due.delete(label)
      const roots = unreadOf(label)
      for (const root of roots) if (!(await history.readAhead(label, root))) return void due.add(label)
      if (roots.length > 0) return
    }
  }
  network.onChain(({ labels }) => {
    for (const label of labels) if (kept.listedAt(label) !== undefined) due.add(label)
  })
  const pauseMs = (): number => (due.size > 0 ? readAheadMs : 2 * readAheadMs)
  stack.defer(startInterval(pauseMs, readNext, err => log.error({ err }, 'reading who published failed')))
  return (label: string): void => void due.add(label)
}

function rulesOf({ settings }: EdgeContext, { network, content, chain }: Parts): NoteRules {
  return {
    network: networkIdOf(chain.addresses),
    nameOf(label) {
      const name = network.name(label)
      if (name === undefined || content.denied.sites().has(label)) return undefined
      const owner = network.team().successionOf(name.node)?.dataOwners.get(name.owner) ?? name.owner
      return { owner, root: network.rootOf(name) }
    },
    mayPublish: (account, label) => network.may(account, 'publish', label),
    mayPreview: (account, label) => network.may(account, 'publish-previews', label),
    hasEverActed: (account, label) => network.hasEverActed(account, label, 'publish'),
    previewTtlMs: settings['gateway.subdomains'] === 'on' ? settings['content.previewTtlMs'] : 0,
    now: Date.now,
  }
}

export async function openKeptVersions(
  context: EdgeContext,
  parts: Parts,
  previewsByCid: Pick<Previews, 'suspendedRoots'> | undefined,
): Promise<VersionsPart> {
  const { network, statements, access } = parts
  const { denied, pinnedSites, replication } = parts.content
  const hasHosts = context.settings['gateway.subdomains'] === 'on'
  const rules = rulesOf(context, parts)
  const history = await openLiveHistory(context, parts)
  // A network change scans the roots of all names, so it is emitted once for a batch of notes.
  let cancelChange: (() => void) | undefined
  const changed = (): void => {
    cancelChange?.()
    cancelChange = undefined
    network.changed()
  }
  const noteActions: (() => void)[] = []
  const pastLists = await openPastLists(rules, statements)
  const notes: SharedStatements<StoredNote> = await statements.open(
    noteKind(rules, (label, added, replaced) => {
      trimNotes(rules, notes, label, added)
      pastLists.keep(label, added, replaced)
      makeDue(label)
      cancelChange ??= realClock.after(batchMs, changed)
      for (const action of noteActions) action()
    }),
  )
  context.stack.defer(() => cancelChange?.())
  const kept = new KeptVersions({
    ...rules,
    notes,
    wasLive: (label, root) => history.wasLive(label, root),
    clockHistory: realClockHistory,
  })
  const makeDue = readAhead(context, network, kept, history)
  network.addReferences(() => kept.roots())
  // A reference would put an offline version online under its CID.
  const offlineRoots = (label: string): string[] => {
    const list = notes.get(label, listSubject)
    return list ? pastLists.lastRoots(label, list) : []
  }
  // No edge would repair an incomplete preview, and no block is deleted while a pinned root is incomplete.
  const suspendedRoots = (): string[] =>
    [
      ...kept.labels().flatMap(label => kept.suspendedRoots(label)),
      ...(previewsByCid?.suspendedRoots() ?? []),
    ].filter(root => pinnedSites.isComplete(parseCid(root)))
  parts.content.referenceHolders.add({
    isLoaded: () => true,
    dormantRoots: () =>
      [...kept.labels().flatMap(offlineRoots), ...suspendedRoots()].filter(root => !network.named.has(root)),
  })
  parts.content.spareWhileThereIsRoom(() => kept.listedRoots())
  const asked = new LRUCache<string, Promise<void>>({ ttl: askedAgainMs, ttlAutopurge: true })
  let guard: PreviewGuard | undefined
  /** Earlier code has never been live, so its CID could open the files of another site. The list counts without it. */
  const mayUseCode = async (label: string, note: VersionNote): Promise<boolean> => {
    const code = note.isPreview ? undefined : findEarlierCode(note.versions)
    const by = code && signerOfNote(rules.network, label, note)
    if (code === undefined || by === undefined || !rules.mayPublish(by, label)) return false
    await guard?.requireVersion(by, code.root)
    return true
  }
  return {
    kept,
    noteSignersOf: (account, label) =>
      kept
        .signedNotesOf(label)
        .filter(({ note }) => !note.isPreview || network.may(account, 'previews', label))
        .map(({ by }) => by),
    guardPreviews(given) {
      guard = given
    },
    wasEverLive: async (label, root) =>
      kept.listedCode(label)?.root === root ||
      ((await history.readAhead(label, root)) && history.has(label, root)),
    onNote: action => void noteActions.push(action),
    keepsFiles: (label, root) =>
      history.has(label, root) && network.team().rosterOf(network.name(label)?.owner ?? '') !== undefined,
    async find(hostLabel) {
      const label = splitVersionLabel(hostLabel)?.site
      if (!hasHosts || label === undefined || network.name(label) === undefined) return undefined
      if (!asked.has(label) && asked.size < askedMax) asked.set(label, notes.fetch(label))
      if (!kept.has(label, hostLabel)) await asked.get(label)
      if (cancelChange !== undefined) changed()
      const found = await kept.find(label, hostLabel)
      return found && !denied.hasRoot(found.root) ? { label, ...found, sequence: 0 } : undefined
    },
    routes: {
      ...copyRoutes({ network, pinnedSites, replication, kept, statements }),
      ...serve(publisherApi.keptVersions, async request => {
        const { name } = request.params
        const signer = await guard?.onlySignerFor(request, name)
        notes.requireIntact()
        const visible = kept
          .signedNotesOf(name)
          .filter(({ by, note }) => signer === undefined || !note.isPreview || by === signer)
        const hasPast = request.query.past === 'true' && visible.some(({ note }) => !note.isPreview)
        return {
          notes: visible.map(({ note }) => note),
          listedAt: kept.listedAt(name),
          codeRoot: kept.listedCode(name)?.root,
          ...(hasPast && { past: pastLists.of(name) }),
        }
      }),
      ...serve(publisherApi.keepVersions, async ({ params, query, body }) => {
        // After name/invalid, the publisher would wait a minute for the registration.
        if (denied.sites().has(params.name)) throw deniedFault(params.name)
        await (body.isPreview ? access.caughtUp() : access.confirmRights())
        const by = body.isPreview ? signerOfNote(rules.network, params.name, body) : undefined
        if (by !== undefined && rules.mayPreview(by, params.name))
          for (const { root } of body.versions) await guard?.requireVersion(by, root)
        const isCodeChecked = await mayUseCode(params.name, body).catch(withoutFault)
        const listedAt = kept.listedAt(params.name) ?? 0
        // Another edge may have passed this note on already.
        const isOutdated = query.listedAt !== undefined && listedAt > query.listedAt && listedAt !== body.at
        // Others must not learn when the site was published.
        if (isOutdated && rules.mayPublish(signerOfNote(rules.network, params.name, body) ?? '', params.name))
          throw new Fault('publish/conflict', `the kept versions of ${params.name} have changed`)
        const added = kept.add(params.name, body, isCodeChecked)
        if (cancelChange !== undefined) changed()
        // The publisher sends to all live edges too, so it need not wait for a silent one here.
        if (added !== undefined) void notes.spread(params.name, added)
        await notes.saved()
        if (added !== undefined && by !== undefined) {
          const what = `published a preview of ${params.name}: ${body.versions[0]!.root}`
          await parts.activity?.record(params.name, { by, kind: 'preview', what })
        }
        return { expiresAt: kept.expiryOf(body) }
      }),
    },
  }
}

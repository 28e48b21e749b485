// The newest pin of each site that follows its pins (registry-contract/signed/pinning-key.ts), as a kind in the table
// of signed statements. A pin stays when its key is revoked later, because it is the live version.

import { isPlausibleTime } from '../../../base/ordered-time.ts'
import type { PinNote } from '../../../registry-contract/signed/pin-note.ts'
import { isPinSource, pinSource, signerOfPin } from '../../../registry-contract/signed/pinning-key.ts'
import { followingApi } from '../../../services/content/api/following.ts'
import type { Host } from '../../../services/host.ts'
import type { SharedStatements } from '../../../services/statement-exchange.ts'
import type { Verdict } from '../../../services/statement-table.ts'
import type { FollowedSite } from './followed-site.ts'

type FindSite = (label: string, source: string) => Pick<FollowedSite, 'refresh'> | undefined

export class PinNotes {
  readonly #notes: SharedStatements<PinNote>

  private constructor(notes: SharedStatements<PinNote>) {
    this.#notes = notes
  }

  static async open(host: Host, find: FindSite): Promise<PinNotes> {
    const siteOf = (label: string, { key }: PinNote) => find(label, pinSource(key))
    const notes = await host.statements.open<PinNote>({
      name: 'pins',
      schema: followingApi.note.body,
      subjectOf: ({ key }) => pinSource(key),
      judge: (label, note, known) => (siteOf(label, note) ? judge(host, label, note, known) : 'old'),
      isNeeded: (label, note) => host.sites.ownerOf(label) === undefined || siteOf(label, note) !== undefined,
      onAdded(label, note) {
        for (const other of notes.of(label))
          if (siteOf(label, other) === undefined) notes.delete(label, other)
        siteOf(label, note)?.refresh()
      },
    })
    return new PinNotes(notes)
  }

  /** Fault net/unreachable while the pins are damaged. Other sources have no pins, and are not affected. */
  get(label: string, source: string): PinNote | undefined {
    if (isPinSource(source)) this.#notes.requireIntact()
    return this.#notes.get(label, source)
  }

  /** Returns whether the note of a client is valid and new. Faults: bytes/too-large, store/full. */
  add(name: string, note: PinNote): boolean {
    return this.#notes.add(name, note) === 'new'
  }

  spread(name: string, note: PinNote): Promise<void> {
    return this.#notes.spread(name, note)
  }

  /** Reads the notes of the nearest edges. */
  fetch(name: string): Promise<void> {
    return this.#notes.fetch(name)
  }

  /** Resolves when the added notes are on the disk. Faults: store/full, state/unwritten. */
  saved(): Promise<void> {
    return this.#notes.saved()
  }
}

function judge({ sites, networkId, date }: Host, name: string, note: PinNote, known?: PinNote): Verdict {
  // Two edges may have accepted different pins in the same millisecond.
  const isNewer = !known || note.at > known.at || (note.at === known.at && note.signature > known.signature)
  if (!isNewer || !isPlausibleTime(note.at, date())) return 'old'
  const signer = signerOfPin({ network: networkId, name }, note)
  if (sites.may(signer, 'pin', name)) return 'new'
  return sites.hasEverActed(signer, name, 'pin') ? 'unproven' : 'old'
}

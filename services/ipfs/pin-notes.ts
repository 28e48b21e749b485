// The newest pin of each site that follows its pins (registry-contract/signed/pinning-key.ts).

import * as v from 'valibot'
import { followingApi, type PinNote } from '../../base/api/following.ts'
import type { StateFile } from '../../base/io/state-file.ts'
import { isPlausibleTime } from '../../base/ordered-time.ts'
import { isSignedNote, pinSource, signerOfPermit } from '../../registry-contract/signed/pinning-key.ts'
import type { Host } from '../host.ts'

type Entry = readonly [label: string, note: PinNote]

const savedFile = v.object({
  version: v.literal(1),
  notes: v.array(v.tuple([v.string(), followingApi.note.body])),
})

export class PinNotes {
  readonly #host: Host
  readonly #isFollowed: (label: string, source: string) => boolean
  readonly #entries = new Map<string, Entry>()
  #file: StateFile<Entry> | undefined

  constructor(host: Host, isFollowed: (label: string, source: string) => boolean) {
    this.#host = host
    this.#isFollowed = isFollowed
  }

  async restore(): Promise<void> {
    const file = await this.#host.openStateFile<Entry>('pins.json', {
      parse: json => (v.is(savedFile, json) ? json.notes : undefined),
      text: () => JSON.stringify({ version: 1, notes: [...this.#entries.values()] }),
    })
    this.#host.stack.defer(() => file.close())
    this.#file = file
    for (const [label, note] of file.restored)
      this.#entries.set(`${label} ${pinSource(note.key)}`, [label, note])
  }

  get(label: string, source: string): PinNote | undefined {
    return this.#entries.get(`${label} ${source}`)?.[1]
  }

  /** Whether the signer of a permit may publish the name now. A pin at another edge outlasts an inheritance. */
  isPermitted(name: string, note: Pick<PinNote, 'key' | 'permit'>, isFromEdge = false): boolean {
    const { sites } = this.#host
    const signer = signerOfPermit({ network: this.#host.networkId, name }, note)
    const lists = [sites.publishersOf(name), isFromEdge ? sites.ownersOf(name) : []]
    return signer !== undefined && lists.some(accounts => accounts?.includes(signer))
  }

  /** Returns whether the note is valid and new. A note stays when its deploy key is revoked later. */
  add(name: string, note: PinNote, isFromEdge = false): boolean {
    const source = pinSource(note.key)
    const known = this.get(name, source)
    // Two edges may have accepted different pins in the same millisecond.
    const isNewer = !known || note.at > known.at || (note.at === known.at && note.signature > known.signature)
    if (!isNewer || !isPlausibleTime(note.at, this.#host.date()) || !this.#isFollowed(name, source))
      return false
    if (
      !isSignedNote({ network: this.#host.networkId, name }, note) ||
      !this.isPermitted(name, note, isFromEdge)
    )
      return false
    this.#entries.set(`${name} ${source}`, [name, note])
    for (const [key, [label, other]] of this.#entries)
      if (!this.#isFollowed(label, pinSource(other.key))) this.#entries.delete(key)
    this.#file?.write()
    return true
  }

  /** Resolves when the added notes are on the disk. Faults: store/full, state/unwritten. */
  async saved(): Promise<void> {
    await this.#file?.saved()
  }
}

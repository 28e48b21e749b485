// The names that an edge has taken from the P-Grid because its endpoints lack their blocks.
//
// They are saved with the last draw, so that a restart without endpoints neither undoes a version nor ends attestation.

import { join } from 'node:path'
import * as v from 'valibot'
import { openStateFile, type StateFile } from '../../base/io/state-file.ts'
import { hex, type Infer, wholeNumber } from '../../base/schema.ts'
import { type Draw, noDraw } from '../../overlay/daily-draw.ts'
import { isLabel } from '../../registry-contract/names/label.ts'
import type { Registry } from '../../registry-contract/names/registry.ts'
import type { ProvenName } from '../../registry-contract/proofs/name-proof.ts'
import type { EdgeContext } from '../edge-context.ts'
import { drawLifeMs } from './io/attesters.ts'

const bytes = v.pipe(v.string(), v.regex(/^0x([0-9a-f]{2})*$/))
const entry = v.object({
  label: v.pipe(v.string(), v.check(isLabel)),
  node: hex(32),
  owner: hex(20),
  delegate: hex(20),
  zoneDelegate: hex(20),
  expiresAt: wholeNumber,
  sequence: wholeNumber,
  contenthash: bytes,
  zonehash: bytes,
  block: wholeNumber,
  takenAt: wholeNumber,
})
const content = v.object({
  version: v.literal(1),
  network: v.string(),
  draw: v.object({ seed: v.string(), entrants: v.array(v.string()), confirmedAt: wholeNumber }),
  names: v.array(entry),
})

/** An edge that lacks more changes leaves DNS. */
const namesMax = 10_000

export interface ProvedNamesOptions {
  readonly network: string
  readonly registry: Pick<Registry, 'head' | 'setProved'>
  readonly onChange: (labels: readonly string[]) => void
}

export class ProvedNames {
  readonly #options: ProvedNamesOptions
  readonly #names = new Map<string, Infer<typeof entry>>()
  #file!: StateFile<Infer<typeof content>>
  #draw = noDraw
  #confirmedAt = 0

  private constructor(options: ProvedNamesOptions) {
    this.#options = options
  }

  static async open(
    { folder, log, stack, settings }: Pick<EdgeContext, 'folder' | 'log' | 'stack' | 'settings'>,
    options: ProvedNamesOptions,
  ): Promise<ProvedNames> {
    const names = new ProvedNames(options)
    const codec = {
      parse: (json: unknown) => (v.is(content, json) ? [json] : undefined),
      text: () => names.#text(),
    }
    names.#file = await openStateFile(join(folder, 'proved-names.json'), codec, log)
    stack.defer(() => names.#file.close())
    const [saved] = names.#file.restored
    if (saved?.network !== options.network || settings['chain.attestedHeaders'] === 'off') return names
    names.#draw = { seed: saved.draw.seed, entrants: new Set(saved.draw.entrants) }
    names.#confirmedAt = saved.draw.confirmedAt
    for (const name of saved.names) names.#names.set(name.label, name)
    names.#apply([...names.#names.keys()])
    return names
  }

  /** Returns `noDraw` if the endpoints have not confirmed a draw for too long. */
  draw(date: number): Draw {
    return date < this.#confirmedAt + drawLifeMs ? this.#draw : noDraw
  }

  confirmDraw(draw: Draw, date: number): void {
    if (draw === noDraw) return
    const isNew = draw !== this.#draw
    this.#draw = draw
    this.#confirmedAt = date
    if (isNew) this.#file.write()
    else this.#file.touch()
  }

  /** Takes records whose blocks are attested. An earlier block never replaces a later one. */
  add(records: ReadonlyMap<string, ProvenName>, date: number): void {
    const height = this.#options.registry.head()?.number ?? -1
    const labels: string[] = []
    for (const [label, { block, ...record }] of records) {
      const known = this.#names.get(label)
      if (record.sequence === 0 || block.number <= height || block.number < (known?.block ?? 0)) continue
      if (known === undefined && this.#names.size >= namesMax) continue
      this.#names.set(label, { ...record, label, block: block.number, takenAt: date })
      labels.push(label)
    }
    this.#apply(labels)
  }

  /** Drops what the edge's own endpoints have overtaken. `minedAt` also ends a record with an invented block number. */
  prune(minedAt = 0): void {
    const height = this.#options.registry.head()?.number ?? -1
    const ended = [...this.#names.values()].filter(
      ({ block, takenAt }) => block <= height || takenAt < minedAt,
    )
    for (const { label } of ended) this.#names.delete(label)
    this.#apply(ended.map(({ label }) => label))
  }

  #apply(labels: readonly string[]): void {
    if (labels.length === 0) return
    this.#options.registry.setProved([...this.#names.values()])
    this.#file.write()
    this.#options.onChange(labels)
  }

  #text(): string {
    const draw = { seed: this.#draw.seed, entrants: [...this.#draw.entrants], confirmedAt: this.#confirmedAt }
    return JSON.stringify({
      version: 1,
      network: this.#options.network,
      draw,
      names: [...this.#names.values()],
    })
  }
}

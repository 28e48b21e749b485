// Reads the stores of an only edge while its disk is full. A leader cannot be elected then, because a vote is a write.
// The only member of a store commits all of its log, so that log has the present values.

import { withoutFault } from '../../../base/fault.ts'
import { isDatabaseSpace } from '../value-spaces.ts'
import { canRead, type Engine } from './engine.ts'
import type { StoreContext } from './store-context.ts'
import { contentOf } from './store-log.ts'
import type { KeyRequest, KeyResult } from './store-messages.ts'

/** An engine ends after this time, and the next read starts another one. */
const lifeMs = 60_000

interface Loaded {
  /** Log position up to which the engine is loaded. */
  readonly position: string
  readonly engine: Promise<Engine | undefined>
}

export class FullDiskReads {
  readonly #context: StoreContext
  readonly #loaded = new Map<string, Loaded>()

  constructor(context: StoreContext) {
    this.#context = context
  }

  /** Whether no other edge can take part in the store, and this one cannot write it. */
  appliesTo(space: string): boolean {
    const { self, logs, edgesOf, hasFullDisk, isClockRight } = this.#context
    const log = logs.of(space)
    if (!(log.isFull || hasFullDisk()) || log.state === undefined || !isClockRight()) return false
    const lists = [edgesOf(space).admitted, log.members?.list, log.pointer?.members]
    return log.snapshot !== undefined && lists.every(list => `${list}` === self)
  }

  /** Returns undefined if the values cannot be loaded, or have changed meanwhile. */
  async run(space: string, request: KeyRequest): Promise<KeyResult | undefined> {
    const position = this.#positionOf(space)
    if (this.#loaded.get(space)?.position !== position) this.#load(space, position)
    const engine = await this.#loaded.get(space)!.engine
    const result = await engine?.run(request).catch(withoutFault)
    return this.#positionOf(space) === position ? result : undefined
  }

  close(): void {
    for (const [space, loaded] of this.#loaded) this.#end(space, loaded)
  }

  #load(space: string, position: string): void {
    const { logs, engines, clock } = this.#context
    const log = logs.of(space)
    const { format } = log.snapshot!
    const end = (): void => this.#end(space, loaded)
    const open = async (): Promise<Engine | undefined> => {
      // A value that a power cut could still undo must not be read.
      await logs.flush()
      if (!canRead(await engines.format(), format) || this.#positionOf(space) !== position) return undefined
      // Databases are too large for a copy in memory, and their engine reads the log itself.
      const content = isDatabaseSpace(space) ? contentOf(log) : [...contentOf(log)]
      return engines.open(format, { space, content, onChange() {}, onEnd: end })
    }
    const loaded: Loaded = { position, engine: open().catch(withoutFault) }
    this.#end(space, this.#loaded.get(space))
    this.#loaded.set(space, loaded)
    clock.after(lifeMs, end)
  }

  #end(space: string, loaded: Loaded | undefined): void {
    if (loaded === undefined || this.#loaded.get(space) !== loaded) return
    this.#loaded.delete(space)
    // The reader has reported a bug of the start.
    loaded.engine.then(
      engine => engine?.close(),
      () => {},
    )
  }

  #positionOf(space: string): string {
    const { state, last } = this.#context.logs.of(space)
    return JSON.stringify([state?.id, last])
  }
}

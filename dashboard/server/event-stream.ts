// The answer to a request that takes long: one line of JSON for each step, for each request to the browser's wallet,
// and for the result or the error at the end.

import { randomUUID } from 'node:crypto'
import { utf8 } from '../../base/bytes.ts'
import { Fault, isFault } from '../../base/fault.ts'
import { FairShare } from '../../base/limits/fair-share.ts'
import type { ProgressEvent } from '../../client/operations/progress.ts'
import type { IngressResponse } from '../../edge/semantics/message.ts'
import { WalletError } from '../../registry-contract/io/wallet/external-wallet.ts'
import type { ActionEvent, WalletAnswer } from '../overviews/action-events.ts'

/** An action reports to the page that started it, and asks the wallet there. */
export interface Page {
  /** Aborted when the page disconnects or its visitor signs out. */
  readonly signal: AbortSignal
  readonly emit: (event: ActionEvent) => void
  /** Resolves when the page has read all events, or has disconnected. */
  readonly drained: () => Promise<void>
  readonly onProgress: (event: ProgressEvent) => void
  /** Asks the wallet in the browser. Rejects with a WalletError. */
  readonly askWallet: (method: string, params: readonly unknown[]) => Promise<unknown>
}

interface Waiting {
  readonly address: string
  resolve(value: unknown): void
  reject(error: Error): void
}

/** EIP-1193: disconnected. */
const closed = (): WalletError => new WalletError(4900, 'The page was closed.')

const stopped = (): Fault => new Fault('net/limited', 'The page has stopped reading.')

/** Maximum concurrent actions. One account gets at most three quarters. */
const runningMax = 48
/** Number of unread events at which a page counts as disconnected. */
const unreadMax = 20_000

export class PageRequests {
  readonly #running = new FairShare(runningMax)
  readonly #waiting = new Map<string, Waiting>()

  /** Passes on what the wallet of this account answered. Answers to ended actions are ignored. */
  answer({ id, result, error }: WalletAnswer, address: string): void {
    const waiting = this.#waiting.get(id)
    if (waiting === undefined || waiting.address !== address) return
    this.#waiting.delete(id)
    if (error === undefined) waiting.resolve(result)
    else waiting.reject(new WalletError(Number(error.code), String(error.message).slice(0, 300)))
  }

  /**
   * Runs an action for this account; its events are the body. After `left` aborts, the wallet no longer answers, and
   * the body ends. Fault net/limited.
   */
  respond(address: string, left: AbortSignal, run: (page: Page) => Promise<unknown>): IngressResponse {
    if (!this.#running.acquire(address)) throw new Fault('net/limited', 'Too many actions are running.')
    const own = new Set<string>()
    const cancelled = new AbortController()
    const signal = AbortSignal.any([left, cancelled.signal])
    let isOpen = true
    let onRead = (): void => {}
    signal.addEventListener('abort', () => onRead())
    const start = (controller: ReadableStreamDefaultController<Uint8Array>): void => {
      const emit = (event: ActionEvent): void => {
        if (controller.desiredSize! < -unreadMax) cancelled.abort()
        if (!signal.aborted) controller.enqueue(utf8(`${JSON.stringify(event)}\n`))
      }
      const drained = async (): Promise<void> => {
        while (!signal.aborted && controller.desiredSize! <= 0)
          await new Promise<void>(resolve => (onRead = resolve))
      }
      const askWallet = async (method: string, params: readonly unknown[]): Promise<unknown> => {
        if (signal.aborted) throw closed()
        const id = randomUUID()
        const { promise, resolve, reject } = Promise.withResolvers<unknown>()
        this.#waiting.set(id, { address, resolve, reject })
        own.add(id)
        emit({ wallet: { id, method, params } })
        return promise
      }
      const end = (event: ActionEvent): void => {
        if (!isOpen) return
        isOpen = false
        controller.enqueue(utf8(`${JSON.stringify(event)}\n`))
        controller.close()
      }
      // Ends the stream at once, because the action may take long to notice the abort.
      signal.addEventListener('abort', () => end(errorEvent(isFault(left.reason) ? left.reason : stopped())))
      void resultOf(
        run({ signal, emit, drained, onProgress: progress => emit({ progress }), askWallet }),
      ).then(event => {
        this.#running.release(address)
        end(event)
        cancelled.abort()
      })
    }
    const rejectAll = (): void => {
      for (const id of own) {
        this.#waiting.get(id)?.reject(closed())
        this.#waiting.delete(id)
      }
    }
    signal.addEventListener('abort', rejectAll, { once: true })
    const cancel = (): void => {
      isOpen = false
      cancelled.abort()
    }
    const fields = [
      ['Content-Type', 'application/x-ndjson'],
      ['Cache-Control', 'no-store'],
    ] as const
    return {
      status: 200,
      fields,
      body: new ReadableStream({ start, pull: () => onRead(), cancel }),
      sizeBytes: undefined,
    }
  }
}

async function resultOf(running: Promise<unknown>): Promise<ActionEvent> {
  try {
    return { result: (await running) ?? null }
  } catch (error) {
    return errorEvent(error)
  }
}

function errorEvent(error: unknown): ActionEvent {
  if (!isFault(error)) return { error: { what: `${error}`, meaning: 'This is a bug in inxt.', hint: '' } }
  const [what, meaning, hint] = error.responseLines()
  return { error: { code: error.code, what, meaning, hint } }
}

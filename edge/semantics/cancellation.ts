// The early end of a request: its client has left, or its time is over.
//
// An AbortSignal with one listener costs more than all else of a short request. So the path to an origin watches a
// Cancellation, and a signal is created only for code that asks for one.

export interface Watcher {
  cancelled(reason: unknown): void
}

export interface Cancellation {
  /** Undefined until the request is cancelled. */
  readonly reason: unknown
  readonly signal: AbortSignal
  /** A cancellation that has happened already is not reported. */
  watch(watcher: Watcher): void
  unwatch(watcher: Watcher): void
}

export class Canceller<Reason = unknown> implements Cancellation {
  reason: Reason | undefined
  #controller: AbortController | undefined
  #watchers: Watcher[] | undefined

  get signal(): AbortSignal {
    this.#controller ??= new AbortController()
    if (this.reason !== undefined) this.#controller.abort(this.reason)
    return this.#controller.signal
  }

  watch(watcher: Watcher): void {
    if (this.#watchers === undefined) this.#watchers = [watcher]
    else this.#watchers.push(watcher)
  }

  unwatch(watcher: Watcher): void {
    if (this.#watchers?.length === 1 && this.#watchers[0] === watcher) this.#watchers = undefined
    else this.#watchers = this.#watchers?.filter(other => other !== watcher)
  }

  /** The first reason counts. */
  cancel(reason: Reason & {}): void {
    if (this.reason !== undefined) return
    this.reason = reason
    this.#controller?.abort(reason)
    const watchers = this.#watchers ?? []
    this.#watchers = undefined
    for (const watcher of watchers) watcher.cancelled(reason)
  }
}

/** A request whose signal is created on first use. A spread loses the signal: copy it with `withChanges`. */
export class CancellableRequest {
  declare readonly cancellation: Cancellation

  constructor(cancellation: Cancellation) {
    this.cancellation = cancellation
  }

  get signal(): AbortSignal {
    return this.cancellation.signal
  }
}

export function cancellationOf(request: { readonly signal: AbortSignal }): Cancellation {
  return request instanceof CancellableRequest ? request.cancellation : new BySignal(request.signal)
}

class BySignal implements Cancellation {
  readonly signal: AbortSignal
  readonly #listeners = new Map<Watcher, () => void>()

  constructor(signal: AbortSignal) {
    this.signal = signal
  }

  get reason(): unknown {
    return this.signal.reason
  }

  watch(watcher: Watcher): void {
    const listener = (): void => watcher.cancelled(this.reason)
    this.#listeners.set(watcher, listener)
    this.signal.addEventListener('abort', listener, { once: true })
  }

  unwatch(watcher: Watcher): void {
    const listener = this.#listeners.get(watcher)
    if (this.#listeners.delete(watcher)) this.signal.removeEventListener('abort', listener!)
  }
}

// Runs an action of the server: reads its events, and answers its questions and its requests for signatures.

import { isStandardMeaning } from '../../../base/fault.ts'
import type { ProgressEvent } from '../../../client/operations/progress.ts'
import type { Question } from '../../../client/operations/question.ts'
import {
  type ActionEvent,
  consentMethod,
  signMethod,
  type WalletRequest,
} from '../../overviews/action-events.ts'
import { signDigest } from '../../overviews/key-signatures.ts'
import { type ActionError, posting, request, send } from '../api.ts'
import { type BrowserWallet, walletError } from './browser-wallets.ts'
import { readSession } from './session.ts'

export interface ActionListeners {
  readonly signal?: AbortSignal
  readonly onProgress?: (event: ProgressEvent) => void
  readonly onWarning?: (text: string) => void
  readonly onLines?: (lines: readonly object[]) => void
  /** Called when the wallet in the browser gets a request. */
  readonly onWallet?: () => void
  /** Answers an operation's questions. If omitted, the answer is no. */
  readonly ask?: (question: Question) => Promise<boolean>
}

/** A browser opens six connections for HTTP/1.1, and signatures need one that no action holds. */
const runningMax = 4
const running = new Set<Promise<unknown>>()

/** Rejects with an ActionError. */
export async function runAction<Result>(
  name: string,
  fields: object,
  listeners: ActionListeners = {},
  findWallet?: () => BrowserWallet | undefined,
): Promise<Result> {
  const answer = async ({ method, params }: WalletRequest): Promise<unknown> => {
    if (method === consentMethod) return listeners.ask?.(params[0] as Question)
    const { key } = readSession()
    if (method === signMethod && key !== undefined) return signDigest(key, `${params[0]}`)
    listeners.onWallet?.()
    const missing = { code: 4900, message: 'The wallet with which you signed in is no longer available.' }
    return findWallet?.()?.provider.request({ method, params }) ?? Promise.reject(missing)
  }
  const run = async (): Promise<Result> => {
    const response = await request(`/do/${name}`, { ...posting(fields), signal: listeners.signal ?? null })
    for await (const line of linesOf(response.body!)) {
      const event = JSON.parse(line) as ActionEvent
      if ('progress' in event) listeners.onProgress?.(event.progress)
      else if ('warning' in event) listeners.onWarning?.(event.warning)
      else if ('lines' in event) listeners.onLines?.(event.lines)
      else if ('wallet' in event)
        answer(event.wallet)
          .then(
            result => ({ result }),
            error => ({ error: walletError(error) }),
          )
          .then(outcome => send('/wallet', { id: event.wallet.id, ...outcome }))
          .catch(() => {})
      else if ('result' in event) return event.result as Result
      else if ('error' in event) throw errorOf(event)
    }
    throw new Error(
      'The connection ended before the result.\nIf this was a change, check whether it took effect.',
    )
  }
  while (running.size >= runningMax) await Promise.race(running)
  const result = run()
  const ended: Promise<unknown> = result.catch(() => {}).then(() => running.delete(ended))
  running.add(ended)
  return result
}

/** Omits the standard meaning of a code. Any other one may say what has changed despite the error. */
function errorOf({ error }: Extract<ActionEvent, { error: object }>): ActionError {
  const { code, what, meaning, hint } = error
  const lines = [what, !isStandardMeaning(meaning) && meaning, hint]
  return Object.assign(new Error(lines.filter(Boolean).join('\n')), { code })
}

async function* linesOf(body: ReadableStream<Uint8Array>): AsyncGenerator<string> {
  const reader = body.getReader()
  const decoder = new TextDecoder()
  let rest = ''
  for (;;) {
    const { done, value } = await reader.read().catch(() => ({ done: true, value: undefined }))
    if (done) return
    const lines = (rest + decoder.decode(value, { stream: true })).split('\n')
    rest = lines.pop()!
    yield* lines
  }
}

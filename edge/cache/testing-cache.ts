// Test fixture: the shared cache in front of a scripted origin, with a settable clock.

import { createMeter } from '../../base/meter.ts'
import { type CacheOptions, proxyCache } from '../pipeline/proxy-cache.ts'
import { allocateOriginMemory, OriginState } from '../proxy/origin-state.ts'
import { collect } from '../semantics/body.ts'
import { type Field, fieldValue, type IngressRequest, type IngressResponse } from '../semantics/message.ts'
import { noHeuristic } from './response-age.ts'
import type { BodyFiles } from './store/body-files.ts'

export type Answer = (request: IngressRequest) => Promise<IngressResponse> | IngressResponse

export const startedAt = Date.UTC(2026, 10, 22)
export const bytes = (text: string): Uint8Array => new TextEncoder().encode(text)

export async function* stream(...parts: string[]): AsyncGenerator<Uint8Array> {
  for (const part of parts) yield bytes(part)
}

/** A response of the origin; the body is a stream. */
export function respond(text: string, ...fields: Field[]): IngressResponse {
  return { status: 200, fields, body: stream(text), sizeBytes: text.length }
}

export const cacheable = (text: string, ...fields: Field[]) =>
  respond(text, ['Cache-Control', 'max-age=60'], ...fields)

export const testOptions = {
  name: 'inxt',
  origin: { name: 'http://origin.example' },
  heuristic: noHeuristic,
  sharesCookies: false,
  bodyBytesMax: 64 * 1024,
  sliceBytes: 16 * 1024,
  staleOnErrorMs: 3_600_000,
}

interface TestOptions extends Partial<CacheOptions> {
  readonly bytesMax?: number
  readonly files?: BodyFiles
}

/** `answer` handles every request that the cache forwards; all of them are recorded. */
export function createTestCache(
  answer: Answer,
  { bytesMax = 1280 * 1024, files, ...options }: TestOptions = {},
) {
  const forwarded: IngressRequest[] = []
  const bugs: unknown[] = []
  const clock = { now: startedAt }
  const meter = createMeter()
  const timers = new Set<{ at: number; action: () => void }>()
  /** Lets time pass, and runs the timers that are due. */
  const pass = (ms: number): void => {
    clock.now += ms
    for (const timer of [...timers]) if (timer.at <= clock.now && timers.delete(timer)) timer.action()
  }
  const after = (delayMs: number, action: () => void) => {
    const timer = { at: clock.now + delayMs, action }
    timers.add(timer)
    return () => timers.delete(timer)
  }
  const world = { now: () => clock.now, after, files }
  const state = new OriginState(allocateOriginMemory(bytesMax), world)
  /** Returns another view of the same memory, as a further thread has it. */
  const addThread = (site = 'shop') => {
    const { memory, release } = state.invite()
    const step = proxyCache({
      ...world,
      ...new OriginState(memory, world).of(site, ''),
      ...testOptions,
      meter,
      onBug: error => bugs.push(error),
      ...options,
    })
    const client = clientOf(step, world.now, request => {
      forwarded.push(request)
      return answer(request)
    })
    return { ...client, end: release }
  }
  return { ...addThread(), addThread, state, forwarded, bugs, clock, pass, counts: meter.read }
}

export function clientOf(step: ReturnType<typeof proxyCache>, now: () => number, answer: Answer) {
  const send = async (path: string, more: Partial<IngressRequest> = {}): Promise<IngressResponse> => {
    const request: IngressRequest = {
      method: 'GET',
      target: path,
      version: '1.1',
      secure: false,
      fields: [],
      body: stream(),
      client: '192.0.2.1',
      receivedAt: now(),
      signal: new AbortController().signal,
      ...more,
    }
    return step({ request, authority: { host: 'a.example', port: undefined } }, async ({ request }) =>
      answer(request),
    )
  }
  const get = async (path: string, ...fields: Field[]) => readResponse(await send(path, { fields }))
  return { send, get }
}

export async function readResponse({ status, fields, body }: IngressResponse) {
  const whole = body === undefined ? bytes('') : body instanceof Uint8Array ? body : await collect(body, 1e9)
  const text = new TextDecoder().decode(whole)
  return { status, text, how: fieldValue(fields, 'cache-status'), fields }
}

export function aborted(signal: AbortSignal): Promise<void> {
  return new Promise(resolve => signal.addEventListener('abort', () => resolve(), { once: true }))
}

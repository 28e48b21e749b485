// Reloads pages in the browser when their site changes, for `inxt dev`. Pages get a script of the same origin, which
// compares versions; everything else is as an edge serves it.

import { utf8 } from '../../base/bytes.ts'
import { andThen } from '../../base/concurrency/maybe-promise.ts'
import type { BodyPart } from '../../base/file-part.ts'
import {
  bytesResponse,
  type Field,
  fieldValue,
  type Handler,
  type IngressResponse,
  withChanges,
} from '../../edge/semantics/message.ts'

const path = '/.well-known/inxt-dev'
const tag = utf8(`\n<script src="${path}.js"></script>\n`)
const script = utf8(`let version
new EventSource('${path}').onmessage = ({ data }) => {
  if (version !== undefined && version !== data) location.reload()
  version = data
}
`)
/** Keeps the connection open through idle limits. */
const pulseMs = 5000
const uncached: Field = ['Cache-Control', 'no-store']

export interface LiveReload {
  readonly handler: Handler
  /** Call after each change of the site. */
  changed(): void
}

/** `version` returns that of the site now; `after` is that of a clock. */
export function withLiveReload(
  site: Handler,
  version: () => string,
  after: (ms: number, action: () => void) => () => void,
): LiveReload {
  const waiting = new Set<() => void>()
  async function* versions(signal: AbortSignal): AsyncGenerator<Uint8Array> {
    while (!signal.aborted) {
      yield utf8(`retry: 500\ndata: ${version()}\n\n`)
      await new Promise<void>(resolve => {
        const cancel = after(pulseMs, () => done())
        const done = (): void => {
          cancel()
          waiting.delete(done)
          resolve()
        }
        waiting.add(done)
        signal.addEventListener('abort', done, { once: true })
      })
    }
  }
  return {
    changed() {
      for (const done of [...waiting]) done()
    },
    handler(request) {
      if (request.target === `${path}.js`)
        return bytesResponse(200, [uncached, ['Content-Type', 'text/javascript']], script)
      if (request.target === path) {
        const fields: Field[] = [uncached, ['Content-Type', 'text/event-stream']]
        return { status: 200, fields, body: versions(request.signal), sizeBytes: undefined }
      }
      // The script cannot be added to compressed pages.
      const fields = request.fields.filter(([name]) => name.toLowerCase() !== 'accept-encoding')
      return andThen(site(withChanges(request, { fields, acceptsFiles: false })), withScript)
    },
  }
}

function withScript(response: IngressResponse): IngressResponse {
  const { status, fields, body, sizeBytes, representation: _, ...rest } = response
  const isPage = /^text\/html\b/i.test(fieldValue(fields, 'content-type') ?? '')
  if (!isPage || status === 206) return response
  const longer = ([name, value]: Field): Field =>
    name.toLowerCase() === 'content-length' ? [name, `${Number(value) + tag.length}`] : [name, value]
  return {
    ...rest,
    status,
    fields: fields.map(longer),
    sizeBytes: sizeBytes === undefined ? undefined : sizeBytes + tag.length,
    body: body === undefined ? undefined : followed(body),
  }
}

async function* followed(body: Uint8Array | AsyncIterable<BodyPart>): AsyncGenerator<BodyPart> {
  if (body instanceof Uint8Array) yield body
  else yield* body
  yield tag
}

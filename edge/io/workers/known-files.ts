// The files of site versions that a thread of the HTTP server has received from the main thread.
//
// A version never changes, so the thread sends its files without asking. It only has to know which version a host
// shows. That holds until the main thread announces a change in shared memory, and for a second at most, because names
// also expire with time. The next response of the main thread for the host renews it for all files of the version.

import { isFault } from '../../../base/fault.ts'
import { createSieve } from '../../../base/sieve-cache.ts'
import { finisher } from '../../pipeline/finish-response.ts'
import { failedCondition } from '../../pipeline/preconditions.ts'
import { fileResponse, fromMemory } from '../../pipeline/send-file.ts'
import { detachedString } from '../../semantics/detached-string.ts'
import { validateHead } from '../../semantics/host-and-port.ts'
import {
  fieldValue,
  hasField,
  type IngressRequest,
  type IngressResponse,
  type Representation,
} from '../../semantics/message.ts'
import { parseTarget } from '../../semantics/request-target.ts'
import { acceptedCodings } from '../../sites/accept-encoding.ts'
import { memoryBytesOf } from '../../sites/site-file.ts'
import type { SentResponse } from './messages.ts'

const bytesMax = 32 * 1024 * 1024
const keyCharactersMax = 512
/** The main thread answers for further hosts of one second. */
const hostsMax = 10_000

interface KnownFile {
  readonly representation: Representation
  /** A file that was only revalidated or requested by HEAD has none. */
  readonly body: Uint8Array | undefined
}

export class KnownFiles {
  readonly #changes: Int32Array
  readonly #finish: ReturnType<typeof finisher>
  readonly #files = createSieve<KnownFile>({
    bytesMax,
    bytesOf: ({ representation, body }) => memoryBytesOf(representation) + (body?.length ?? 0),
  })
  /** The version of each host, as it was at `#change` and in `#second`. */
  readonly #versions = new Map<string, string>()
  #change = Number.NaN
  #second = Number.NaN

  /** The main thread increments the element of `changes`. */
  constructor(changes: Int32Array, edgeName: string | undefined) {
    this.#changes = changes
    this.#finish = finisher(edgeName)
  }

  /** Returns what the pipeline would return; undefined if the main thread has to answer. */
  answer(request: IngressRequest): IngressResponse | undefined {
    const [change, second] = [Atomics.load(this.#changes, 0), Math.floor(request.receivedAt / 1000)]
    if (change !== this.#change || second !== this.#second) this.#versions.clear()
    this.#change = change
    this.#second = second
    const address = addressOf(request)
    const file = address && this.#files.get(address.key)
    if (file === undefined || file.representation.version !== this.#versions.get(address!.host))
      return undefined
    const { representation, body } = file
    const unchanged = failedCondition(request.fields, representation)
    if (unchanged !== undefined) return this.#finish(request, unchanged)
    if (body === undefined && request.method === 'GET') return undefined
    const source = body === undefined || body.length === 0 ? () => undefined : fromMemory
    return this.#finish(request, fileResponse(representation, { body, source }))
  }

  learn(request: IngressRequest, { representation, bytes, version: change }: SentResponse): void {
    if (representation?.version === undefined || change !== this.#change) return
    const address = addressOf(request)
    if (address === undefined || address.key.length > keyCharactersMax) return
    if (this.#versions.size < hostsMax) this.#versions.set(address.host, representation.version)
    // The coding that the client prefers may be available soon.
    if (representation.isNegotiated && representation.coding !== address.coding) return
    const before = this.#files.get(address.key)
    const body = bytes ?? (before?.representation.tag === representation.tag ? before.body : undefined)
    this.#files.set(detachedString(address.key), { representation, body })
  }
}

/** Returns undefined for invalid requests and rare ones. The key has all that the choice of a representation reads. */
function addressOf(request: IngressRequest): { host: string; coding: string; key: string } | undefined {
  const { method, fields, target, secure } = request
  if ((method !== 'GET' && method !== 'HEAD') || hasField(fields, 'range') || hasField(fields, 'if-match'))
    return undefined
  const accepted = acceptedCodings(fieldValue(fields, 'accept-encoding'))
  if (!accepted.includes('identity')) return undefined
  try {
    const { host } = validateHead(request)
    const { form, query } = parseTarget(method, target)
    if (form !== 'origin') return undefined
    const coding = accepted[0]!
    const path = target.slice(0, target.length - query.length)
    return { host, coding, key: `${secure ? 'https' : 'http'} ${host} ${coding} ${path}` }
  } catch (error) {
    if (isFault(error)) return undefined
    throw error
  }
}

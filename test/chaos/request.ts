// One request of a visitor to one edge, with a check of every byte of the response.
//
// A site that changes while it is read may answer with its old or its new version, but a response must be one version
// as a whole. Each byte leaves fewer versions that the response can belong to; none is a wrong byte.

import type { IncomingHttpHeaders } from 'node:http'
import type { Connections, Manner } from '../harness/connections.ts'

export interface Wanted {
  readonly manner: Manner
  /** Without a port. */
  readonly host: string
  readonly path: string
  readonly sizeBytes: number
  /** `resume` is a range requested with `If-Range`. */
  readonly kind: 'whole' | 'range' | 'resume' | 'revalidate' | 'missing'
  /** `first` and `last` are the inclusive bounds of a range. */
  readonly first: number
  readonly last: number
  /**
   * Returns all versions of the file that are valid for a request made at that time, by `performance.now`. Each has
   * `sizeBytes`.
   */
  readonly versionsSince: (requestedAt: number) => readonly Buffer[]
}

/** A version that a visitor received, and its ETag. */
export interface Seen {
  readonly etag: string
  readonly bytes: Buffer
}

export interface Outcome {
  /**
   * `vain` means that there was no connection. `stale` means that a kept connection ended before the response, so a
   * client repeats a safe request (RFC 9112 §9.3.1). A `cut` response ended or stopped too early.
   */
  readonly kind: 'good' | 'vain' | 'stale' | 'cut' | 'wrong' | 'wrong bytes'
  readonly what: string
  readonly bytes: number
  /** Arrival of the response's first byte, by `performance.now`. */
  readonly headAt: number
}

export interface Target {
  readonly connections: Connections
  readonly address: string
  readonly port: number
}

const connectMs = 3000
/** Longer than any edge is frozen. */
const silenceMs = 40_000

/** `seenVersions` remembers the last response by URL. */
export function send(wanted: Wanted, target: Target, seenVersions: Map<string, Seen>): Promise<Outcome> {
  const { manner, host, kind } = wanted
  const path = kind === 'missing' ? `/${wanted.path}.not` : `/${wanted.path}`
  const before = seenVersions.get(host + path)
  const startedAt = performance.now()
  return new Promise(resolve => {
    let headAt = 0
    let connection: 'none' | 'new' | 'reused' = 'none'
    let bodyCheck: BodyCheck | undefined
    let isOver = false
    const end = (kind: Outcome['kind'], what: string): void => {
      if (isOver) return
      isOver = true
      clearTimeout(connecting)
      clearTimeout(silence)
      resolve({ kind, what, bytes: bodyCheck?.bytes() ?? 0, headAt })
      if (kind !== 'good') stop()
    }
    const connecting = setTimeout(() => end('vain', `no connection in ${connectMs} ms`), connectMs)
    const silence = setTimeout(() => {
      end('cut', `silent for ${silenceMs} ms after ${bodyCheck?.bytes() ?? 0} bytes`)
    }, silenceMs)
    const question = { ...target, manner, host, path, headers: headersFor(wanted, before) }
    const stop = target.connections.sendRequest(question, {
      connected(isReused) {
        connection = isReused ? 'reused' : 'new'
        clearTimeout(connecting)
      },
      head(status, headers) {
        headAt = performance.now()
        silence.refresh()
        const versions = wanted.versionsSince(startedAt)
        bodyCheck = checkHead({ status, headers, versions }, wanted, before)
        if (bodyCheck.wrong !== undefined) end('wrong', bodyCheck.wrong)
      },
      part(bytes) {
        silence.refresh()
        const after = bodyCheck?.bytes()
        if (bodyCheck?.take(bytes) === false) end('wrong bytes', `of no one version after ${after} bytes`)
      },
      end() {
        const { bytes = 0, due = 0, seen } = bodyCheck?.result() ?? {}
        if (bytes !== due) return end('cut', `ended after ${bytes} of ${due} bytes`)
        if (seen !== undefined) seenVersions.set(host + path, seen)
        end('good', '')
      },
      failed(why) {
        const kind =
          connection === 'none' ? 'vain' : connection === 'reused' && headAt === 0 ? 'stale' : 'cut'
        end(kind, `${why} after ${bodyCheck?.bytes() ?? 0} bytes`)
      },
    })
  })
}

function headersFor({ kind, first, last }: Wanted, previous: Seen | undefined): Record<string, string> {
  const headers: Record<string, string> = {}
  if (kind === 'range' || kind === 'resume') headers['range'] = `bytes=${first}-${last}`
  if (kind === 'resume' && previous !== undefined) headers['if-range'] = previous.etag
  if (kind === 'revalidate' && previous !== undefined) headers['if-none-match'] = previous.etag
  return headers
}

interface Head {
  readonly status: number
  readonly headers: IncomingHttpHeaders
  /** The response may belong to any of these versions. */
  readonly versions: readonly Buffer[]
}

interface BodyCheck {
  /** What is wrong with the response. */
  readonly wrong: string | undefined
  bytes(): number
  /** Returns false if the bytes belong to no version. */
  take(part: Buffer): boolean
  result(): { readonly bytes: number; readonly due: number; readonly seen: Seen | undefined }
}

function checkHead({ status, headers, versions }: Head, wanted: Wanted, before: Seen | undefined): BodyCheck {
  const { sizeBytes } = wanted
  const isPart = status === 206
  const first = isPart ? wanted.first : 0
  const due = isPart ? wanted.last + 1 - first : status === 200 ? sizeBytes : 0
  // A range that continues what the visitor has belongs to the same version.
  const isResumed = isPart && wanted.kind === 'resume' && before !== undefined
  let left = isResumed ? versions.filter(version => version === before.bytes) : versions
  let bytes = 0
  return {
    wrong: wrongStatus(status, versions, wanted, before) ?? wrongLengths(headers, isPart, wanted, due),
    bytes: () => bytes,
    take(part) {
      // A response with another status has its own body.
      if (due === 0) return true
      const end = Math.min(first + bytes + part.length, first + due)
      left = left.filter(version => part.equals(version.subarray(first + bytes, end)))
      bytes += part.length
      return left.length > 0
    },
    result() {
      const { etag } = headers
      const version = left[0]
      const isKnown = due > 0 && etag !== undefined && version !== undefined && left.length === 1
      return { bytes, due, seen: isKnown ? { etag, bytes: version } : undefined }
    },
  }
}

function wrongStatus(
  status: number,
  versions: readonly Buffer[],
  { kind }: Wanted,
  before: Seen | undefined,
): string | undefined {
  const isSame = versions.some(version => version === before?.bytes)
  const isOther = versions.some(version => version !== before?.bytes)
  const due = {
    whole: [200],
    missing: [404],
    range: [206],
    // With an outdated version, the response depends on the current one.
    resume: before === undefined ? [206] : [...(isSame ? [206] : []), ...(isOther ? [200] : [])],
    revalidate: [...(isSame ? [304] : []), ...(isOther ? [200] : [])],
  }[kind]
  return due.includes(status) ? undefined : `status ${status} instead of ${due.join(' or ')}`
}

function wrongLengths(
  headers: IncomingHttpHeaders,
  isPart: boolean,
  { first, last, sizeBytes }: Wanted,
  due: number,
): string | undefined {
  const range = `bytes ${first}-${last}/${sizeBytes}`
  if (isPart && headers['content-range'] !== range) {
    return `Content-Range ${headers['content-range']} instead of ${range}`
  }
  if (due > 0 && headers['content-length'] !== `${due}`) {
    return `Content-Length ${headers['content-length']} instead of ${due}`
  }
  return undefined
}

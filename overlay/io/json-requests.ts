// Requests between edges whose both sides are JSON with a schema.

import { fromUtf8 } from '../../base/bytes.ts'
import type { Log } from '../../base/io/log.ts'
import { runInSlices } from '../../base/io/yield.ts'
import { readJsonInSteps, writeJsonInSteps } from '../../base/json-in-steps.ts'
import { type Infer, parse, type Schema } from '../../base/schema.ts'
import { jsonMessage, readJsonMessage } from '../json-messages.ts'
import type { PeerId } from '../peer-id.ts'
import type { PeerChannel } from './peer-channel.ts'
import { PeerRequests } from './peer-requests.ts'

export interface JsonService<Request extends Schema, Response extends Schema> {
  readonly name: string
  readonly request: Request
  readonly response: Response
  readonly bytesMax: number
  readonly timeoutMs: number
  /** Messages are read and written in slices, so a small request may overtake a large one. */
  readonly isBulk?: boolean
  /** How errors call a message. The default is "a message of NAME". */
  readonly subject?: string
  /** Throws to refuse a request before it is parsed. */
  admit?(from: PeerId): void
  answer(request: Infer<Request>, from: PeerId): Infer<Response> | Promise<Infer<Response>>
}

/** Faults: net/unreachable, bytes/malformed, and those of the other edge. */
export type Ask<Request extends Schema, Response extends Schema> = (
  peer: PeerId,
  request: Infer<Request>,
) => Promise<Infer<Response>>

/** Answers the requests of other edges, and returns the function that asks them. */
export function openJsonRequests<Request extends Schema, Response extends Schema>(
  channel: Pick<PeerChannel, 'connect' | 'listen'>,
  log: Pick<Log, 'error'>,
  service: JsonService<Request, Response>,
): Ask<Request, Response> {
  const { name, bytesMax, timeoutMs, isBulk, subject = `a message of ${name}` } = service
  const read = <S extends Schema>(schema: S, bytes: Uint8Array): Infer<S> =>
    readJsonMessage(schema, bytes, subject)
  const readBulk = async <S extends Schema>(schema: S, bytes: Uint8Array): Promise<Infer<S>> => {
    const json = await runInSlices(readJsonInSteps(fromUtf8(bytes) ?? '', 'bytes/malformed', subject))
    return parse(schema, json, 'bytes/malformed', subject)
  }
  const writeBulk = (message: unknown): Promise<Uint8Array> => runInSlices(writeJsonInSteps(message))
  const requests = new PeerRequests(channel, {
    name,
    bytesMax,
    timeoutMs,
    async answer(bytes, from) {
      service.admit?.(from)
      if (isBulk) return writeBulk(await service.answer(await readBulk(service.request, bytes), from))
      return jsonMessage(await service.answer(read(service.request, bytes), from))
    },
    onBug: err => log.error({ err, service: name }, 'a request of another edge failed because of a bug'),
  })
  return async (peer, request) =>
    isBulk
      ? readBulk(service.response, await requests.ask(peer, await writeBulk(request)))
      : read(service.response, await requests.ask(peer, jsonMessage(request)))
}

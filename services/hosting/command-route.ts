// POST /inxt/apps/<name>/commands: runs a command in a container of this machine, for the owner of the application.

import { createHash } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { appsPath, type CommandRequest, type CommandResponse } from '../../base/api/hosting.ts'
import { Fault } from '../../base/fault.ts'
import { networkOf } from '../../base/ip-address.ts'
import { RateLimiter } from '../../base/limits/rate-limiter.ts'
import type { Routes } from '../../edge/dependencies.ts'
import { collect } from '../../edge/semantics/body.ts'
import { fieldValue } from '../../edge/semantics/message.ts'
import { commandRoot, decodeGrant, signerOf } from '../../registry-contract/signed/upload-grant.ts'

export interface CommandRouteOptions {
  /** Peer id of this machine. */
  readonly self: string
  /** Accounts that may change the application; undefined for an unregistered name. */
  readonly publishersOf: (name: string) => readonly string[] | undefined
  readonly execute: (name: string, service: string, command: readonly string[]) => Promise<CommandResponse>
  /** The system clock, and a steady one, in ms. */
  readonly date: () => number
  readonly now: () => number
}

const bodyBytesMax = 64 * 1024
const wordsMax = 200
/** The check of a signature takes about a millisecond. */
const requests = { perS: 2, burst: 20, clientsMax: 8192 }
const usedMax = 10_000

export function commandRoute(options: CommandRouteOptions): Routes {
  const limiter = new RateLimiter(requests)
  const used = new LRUCache<string, true>({ max: usedMax })
  return {
    [`POST ${appsPath}/<name>/commands`]: {
      bytesMax: bodyBytesMax,
      async answer({ params, body, fields, client }) {
        if (!limiter.take(networkOf(client, 32), options.now()))
          throw new Fault('net/limited', 'this client sent too many commands')
        const name = params['name']!
        const bytes = await collect(body, bodyBytesMax)
        const grant = decodeGrant(fieldValue(fields, 'authorization'), options.date())
        const root = commandRoot + createHash('sha256').update(bytes).digest('hex')
        const id = `${root} ${grant.untilAt}` // a signature has several forms
        if (grant.name !== name || grant.root !== root || used.has(id))
          throw new Fault('publish/refused', 'the grant is not for this command, or was used before')
        if (!options.publishersOf(name)?.includes(signerOf(grant)))
          throw new Fault('publish/refused', `the grant is not signed by the owner of ${name}`)
        const { machine, service, command } = requestOf(bytes)
        if (machine !== options.self) throw new Fault('publish/refused', 'the command is for another machine')
        used.set(id, true)
        return { status: 200, json: await options.execute(name, service, command) }
      },
    },
  }
}

function requestOf(bytes: Uint8Array): CommandRequest {
  const malformed = new Fault('bytes/malformed', 'the body must have the fields machine, service and command')
  let json: Partial<CommandRequest>
  try {
    json = JSON.parse(Buffer.from(bytes).toString('utf8')) ?? {}
  } catch {
    throw malformed
  }
  const { machine, service, command } = json
  const isText = (one: unknown): one is string => typeof one === 'string' && !one.includes('\0')
  const isList = Array.isArray(command) && command.length > 0 && command.length <= wordsMax
  if (!isText(machine) || !isText(service) || !isList || !command.every(isText)) throw malformed
  return { machine, service, command }
}

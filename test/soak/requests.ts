// What readers ask of an edge or a resolver: DNS, HTTP, and HTTPS with a verified certificate.

import { Resolver } from 'node:dns/promises'
import http from 'node:http'
import https from 'node:https'
import { buffer } from 'node:stream/consumers'
import { createSecureContext, type SecureContext } from 'node:tls'

const connectMs = 3000
const responseMs = 30_000
/** These are the defaults of resolv.conf(5). */
const stubOptions = { timeout: 5000, tries: 2 }

/** The connection was refused, or got no answer. A browser tries the next address then. */
export class NoConnection extends Error {}

export interface Page {
  readonly status: number
  readonly body: Buffer
}

export class Browser {
  readonly #context: SecureContext

  /** `issuer` is the only trusted certificate, in PEM. */
  constructor(issuer: string) {
    this.#context = createSecureContext({ ca: issuer })
  }

  load(
    address: string,
    host: string,
    path: string,
    scheme: 'http' | 'https' = 'https',
    auth?: string,
  ): Promise<Page> {
    return new Promise((resolve, reject) => {
      let isConnected = false
      const fail = (error: Error): void =>
        reject(isConnected ? error : new NoConnection(`${address} accepts no connection`))
      const options = {
        host: address,
        servername: host,
        path,
        auth,
        headers: { host },
        agent: false,
        secureContext: this.#context,
        signal: AbortSignal.timeout(responseMs),
      }
      const sent = { http, https }[scheme].get(options, response => {
        buffer(response).then(body => resolve({ status: response.statusCode!, body }), fail)
      })
      const timer = setTimeout(() => isConnected || sent.destroy(), connectMs)
      sent.on('socket', socket => socket.once('connect', () => (isConnected = true)))
      sent.on('error', fail).on('close', () => clearTimeout(timer))
    })
  }
}

/** Returns the addresses or texts of the name. Rejects if the server fails. */
export async function lookUp(server: string, name: string, type: 'A' | 'AAAA' | 'TXT'): Promise<string[]> {
  const resolver = new Resolver(stubOptions)
  resolver.setServers([server])
  try {
    return type === 'TXT'
      ? (await resolver.resolveTxt(name)).flat()
      : await resolver[type === 'A' ? 'resolve4' : 'resolve6'](name)
  } catch (error) {
    if (/^(ENOTFOUND|ENODATA)$/.test((error as NodeJS.ErrnoException).code ?? '')) return []
    throw error
  }
}

/** Describes an unexpected response in one line. */
export function pageText({ status, body }: Page): string {
  const words = `${body}`.replace(/<style>.*?<\/style>|<[^>]*>/gs, ' ').replace(/\s+/g, ' ')
  return `status ${status} (${words.trim().slice(0, 200)})`
}

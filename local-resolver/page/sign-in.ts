// The sign-in at the page of the local resolver: one password, of which only a hash is stored.

import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto'
import { promisify } from 'node:util'
import { boundedCache } from '../../base/cache-bound.ts'
import { Fault } from '../../base/fault.ts'
import { RateLimiter } from '../../base/limits/rate-limiter.ts'

const derive = (password: string, salt: string): Promise<Buffer> =>
  promisify(scrypt)(password.normalize('NFKC'), salt, 32) as Promise<Buffer>

export async function hashPassword(password: string): Promise<string> {
  const salt = randomBytes(16).toString('hex')
  return `scrypt:${salt}:${(await derive(password, salt)).toString('hex')}`
}

const sessionMs = 12 * 3_600_000
const sessionsMax = 100

export class PageSignIn {
  /** Changing the password invalidates all sessions. */
  readonly #sessions = boundedCache<string, { readonly hash: string; readonly endsAt: number }>(sessionsMax)
  readonly #triesOfClient = new RateLimiter({ perS: 0.1, burst: 5, clientsMax: 1000 })
  readonly #triesOfAll = new RateLimiter({ perS: 1, burst: 20, clientsMax: 1 })

  /** Returns the token of a new session. Faults: access/denied, net/limited. */
  async signIn(password: string, hash: string, client: string, now: number): Promise<string> {
    const [, salt, expected] = /^scrypt:(\w+):([0-9a-f]{64})$/.exec(hash) ?? []
    if (salt === undefined) {
      const hint = 'Run `inxt resolver password` on the machine of the resolver.'
      throw new Fault('access/denied', 'The resolver has no password yet.', { hint })
    }
    if (!this.#triesOfClient.take(client, now) || !this.#triesOfAll.take('', now))
      throw new Fault('net/limited', 'There were too many attempts to sign in.', {
        hint: 'Try again in a minute.',
      })
    if (!timingSafeEqual(await derive(password, salt), Buffer.from(expected!, 'hex')))
      throw new Fault('access/denied', 'The password is wrong.', { hint: 'Type it again.' })
    const token = randomBytes(32).toString('base64url')
    this.#sessions.set(token, { hash, endsAt: now + sessionMs })
    return token
  }

  isSignedIn(token: string, hash: string, now: number): boolean {
    const session = this.#sessions.peek(token)
    return session !== undefined && session.hash === hash && session.endsAt > now
  }

  signOut(token: string): void {
    this.#sessions.delete(token)
  }
}

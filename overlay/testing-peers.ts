// Test helpers of this folder: reproducible keys, a clock that the test advances, and signed members.

import { createHash, type KeyObject, sign } from 'node:crypto'
import { privateKeyFrom, publicBytesOf } from '../base/ed25519.ts'
import type { Clock } from '../base/io/clock.ts'
import { type Member, type MemberStatus, signMember } from './membership/member.ts'
import { type PeerId, peerIdOf } from './peer-id.ts'
import type { Sign } from './signature.ts'

export type TestKey = { id: PeerId; key: KeyObject; publicKey: Uint8Array; sign: Sign }

/** Returns the same key for the same number. */
export function testKey(number: number): TestKey {
  const seed = createHash('sha256').update(`key ${number}`).digest()
  const key = privateKeyFrom(seed)
  const publicKey = publicBytesOf(key)
  return { id: peerIdOf(publicKey), key, publicKey, sign: bytes => Uint8Array.from(sign(null, bytes, key)) }
}

export function testMember(number: number, incarnation = 1, status: MemberStatus = 'alive'): Member {
  const { id, sign } = testKey(number)
  return signMember({ id, host: '10.0.0.1', port: 7000 + number, incarnation, status }, sign)
}

/** A clock that stands still until `advance` is called. Actions run in the order of their time. */
export function testClock(start = 1_000_000): Clock & { advance(ms: number): Promise<void> } {
  let now = start
  let timers: { at: number; action: () => void }[] = []
  const settle = async (): Promise<void> => {
    for (let i = 0; i < 50; i++) await Promise.resolve()
  }
  return {
    now: () => now,
    after(delayMs, action) {
      const timer = { at: now + delayMs, action }
      timers.push(timer)
      return () => {
        timers = timers.filter(other => other !== timer)
      }
    },
    async advance(ms) {
      const end = now + ms
      await settle()
      for (;;) {
        const next = timers.filter(timer => timer.at <= end).sort((a, b) => a.at - b.at)[0]
        if (!next) break
        timers = timers.filter(timer => timer !== next)
        now = next.at
        next.action()
        await settle()
      }
      now = end
    },
  }
}

import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createTestCertificate } from '../../../base/io/testing-certificate.ts'
import { linkPair } from '../../../base/io/threads/testing-link.ts'
import { ThreadGroup } from '../../../base/io/threads/thread-group.ts'
import type { Certificates } from '../../tls/certificate-source.ts'
import { createPacer } from './pacer.ts'
import { shareCertificates, ThreadCertificates } from './thread-certificates.ts'

function manualClock() {
  const clock = {
    at: 0,
    timers: [] as { delayMs: number; action: () => void }[],
    now: () => clock.at,
    after(delayMs: number, action: () => void) {
      clock.timers.push({ delayMs, action })
      return () => {}
    },
  }
  return clock
}

test('a known name needs no answer of the main thread, and follows renewal and removal', async t => {
  const [{ main, thread }, group, clock] = [linkPair(t), new ThreadGroup(), manualClock()]
  let answer: ReturnType<Certificates['find']> = createTestCertificate('a.inxt')
  group.add(main)
  shareCertificates(group, () => ({ find: () => answer }))
  const certificates = new ThreadCertificates(thread, 0, clock)
  const first = await certificates.find('a.inxt')
  assert.equal(certificates.find('a.inxt'), first)
  assert.equal(await certificates.find('b.inxt'), first, 'one object for all its names')

  answer = createTestCertificate('a.inxt')
  clock.at += 1000
  assert.equal((await certificates.find('a.inxt'))?.chain, answer.chain)
  answer = undefined
  clock.at += 1000
  assert.equal(await certificates.find('a.inxt'), undefined)

  answer = new Promise(() => {})
  const waiting = certificates.find('b.inxt')
  clock.timers.at(-1)!.action()
  assert.equal(await waiting, first)
})

test('after a burst, 2,000 questions a second reach the main thread', () => {
  const clock = manualClock()
  const pace = createPacer(clock)
  for (let i = 0; i < 3000; i++) void pace()
  assert.deepEqual([clock.timers.length, clock.timers.at(-1)!.delayMs], [2000, 1000])
})

test('a flood delays a question by two seconds at most, and leaves no backlog', () => {
  const clock = manualClock()
  const pace = createPacer(clock)
  for (let i = 0; i < 20_000; i++) void pace()
  assert.equal(clock.timers.at(-1)!.delayMs, 2000)
  clock.at += 2001
  assert.equal(pace(), undefined)
})

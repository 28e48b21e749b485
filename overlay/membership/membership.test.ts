import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { seededRandom } from '../../base/random.ts'
import { createVerify } from '../signature.ts'
import { testKey, testMember } from '../testing-peers.ts'
import { type Accusation, signAccusation } from './accusation.ts'
import type { MembershipEffect } from './frame-builder.ts'
import { frameBytes, type Message, membersPerFrameMax, type ProbeFrame } from './frame-format.ts'
import { type Member, signMember, type Update } from './member.ts'
import { Membership } from './membership.ts'
import { wideTuning } from './membership-options.ts'

const verify = createVerify()
const own = testKey(0)

const fastTuning = { ...wideTuning, probeIntervalMs: 400, probeTimeoutMs: 120 }

function machine(tuning = fastTuning, rttMs?: number): Membership {
  const self = { id: own.id, host: '10.0.0.1', port: 7000, incarnation: 5 }
  const distance = rttMs === undefined ? {} : { predictRttMs: () => rttMs }
  return new Membership({ tuning, self, random: seededRandom(1), sign: own.sign, verify, ...distance }, 0)
}

let stamp = 0
const frame = (sender: Member, updates: Update[] = [], sequence = 9) => ({
  sender,
  updates,
  sequence,
  stamp: ++stamp,
  to: { host: '10.0.0.1', port: 7000 },
})
const bare = { coordinate: new Uint8Array(0), accusations: [] as Accusation[] }
const ping = (sender: Member, updates: Update[] = []): ProbeFrame => ({
  kind: 'ping',
  ...frame(sender, updates),
  ...bare,
})
const ack = (sender: Member, sequence: number): ProbeFrame => ({
  kind: 'ack',
  ...frame(sender, [], sequence),
  ...bare,
})
/** A state machine that knows the members with these numbers. */
function acquainted(numbers: number[], tuning = fastTuning, rttMs?: number): Membership {
  const subject = machine(tuning, rttMs)
  subject.addMembers(
    numbers.map(number => testMember(number)),
    0,
  )
  return subject
}
const sends = (effects: MembershipEffect[]) =>
  effects.flatMap(effect => (effect.do === 'send' ? [effect] : []))
const kinds = (effects: MembershipEffect[]) =>
  effects.flatMap(effect => (effect.do === 'emit' ? [effect.event.kind] : []))

const ids = (members: readonly Member[]): string[] => members.map(member => member.id).sort()

/** Wakes the state machine whenever it is due until `untilAt`. Returns its events and calls back for each ping. */
function live(
  subject: Membership,
  untilAt: number,
  onPing: (to: number, sequence: number, now: number) => void,
) {
  const events: string[] = []
  for (let now = 0; now < untilAt; now = Math.max(now + 1, subject.wakeAt())) {
    const effects = subject.wake(now)
    events.push(...kinds(effects))
    for (const { to, message } of sends(effects))
      if (message.kind === 'ping') onPing(to.port - 7000, message.sequence, now)
  }
  return events
}

describe('admission of members', () => {
  test('a new peer that requests members is pinged, and admitted when it answers', () => {
    const subject = acquainted([1])
    const sync: Message = {
      kind: 'sync',
      ...frame(testMember(2)),
      after: '',
      room: membersPerFrameMax,
    }
    const effects = subject.receive(sync, testMember(2), 1)
    const [synced, pinged] = sends(effects)
    assert.deepEqual([synced!.message.kind, pinged!.message.kind], ['synced', 'ping'])
    assert.ok(frameBytes(synced!.message) + frameBytes(pinged!.message) <= frameBytes(sync))
    assert.equal(subject.live().length, 1)
    const answer = ack(testMember(2), pinged!.message.sequence)
    assert.deepEqual(kinds(subject.receive(answer, testMember(2), 2)), ['joined'])
    assert.deepEqual(ids(subject.live()), [testKey(1).id, testKey(2).id].sort())
  })

  test('an unknown peer gets an answer no larger than its request, and its updates are ignored', () => {
    const subject = acquainted([1])
    const request = ping(testMember(2), [testMember(1, 7), testMember(3)])
    const effects = subject.receive(request, testMember(2), 1)
    assert.deepEqual(kinds(effects), ['refused'])
    const [reply] = sends(effects)
    assert.equal(reply!.message.kind, 'ack')
    assert.equal(reply!.message.sequence, 9)
    assert.ok(frameBytes(reply!.message) <= frameBytes(request))
    assert.deepEqual(ids(subject.members()), [testKey(1).id])
    assert.equal(subject.members()[0]!.incarnation, 1)
  })

  test('admits a peer that a member announces', () => {
    const subject = acquainted([1])
    assert.deepEqual(kinds(subject.receive(ping(testMember(1), [testMember(2)]), testMember(1), 1)), [
      'joined',
    ])
  })

  test('rejects an update without a valid signature, and the rest of its frame', () => {
    const subject = acquainted([1])
    const forged = { ...testMember(2), incarnation: 99 }
    const effects = subject.receive(ping(testMember(1), [forged, testMember(3)]), testMember(1), 1)
    assert.deepEqual(kinds(effects), ['refused'])
    assert.deepEqual(ids(subject.live()), [testKey(1).id])
  })

  test('rejects members above the limit, but replaces dead ones', () => {
    const subject = acquainted([1, 2, 3], {
      ...fastTuning,
      membersMax: 3,
      suspicionAlpha: 0,
      isExtended: false,
    })
    const news = (member: Member) => kinds(subject.receive(ping(testMember(1), [member]), testMember(1), 5))
    assert.deepEqual(news(testMember(4)), ['refused'])
    assert.deepEqual(news(testMember(2, 1, 'dead')), ['failed'])
    assert.deepEqual(news(testMember(4)), ['joined'])
    assert.equal(subject.members().length, 3)
  })
})

describe('a replayed frame', () => {
  const old = ping(testMember(1), [testMember(2)])
  const rows: [what: string, simulate: (subject: Membership) => MembershipEffect[]][] = [
    [
      'sent twice',
      subject => {
        subject.receive(old, testMember(1), 1)
        return subject.receive(old, testMember(1), 2)
      },
    ],
    ['sent from another address', subject => subject.receive(old, { host: '10.9.9.9', port: 7001 }, 1)],
    [
      'sent to another receiver',
      subject => subject.receive({ ...old, to: { host: '10.0.0.1', port: 7999 } }, testMember(1), 1),
    ],
  ]
  for (const [what, simulate] of rows)
    test(`${what} is ignored`, () => {
      const effects = simulate(acquainted([1]))
      assert.deepEqual(kinds(effects), ['refused'])
      assert.deepEqual(sends(effects), [])
    })

  test("of an earlier incarnation or from before this peer's start counts as unknown", () => {
    const reborn = acquainted([])
    reborn.addMembers([testMember(1, 5)], 0)
    assert.deepEqual(kinds(reborn.receive(old, testMember(1), 1)), ['refused'])
    const late = new Membership(
      {
        tuning: fastTuning,
        random: seededRandom(1),
        sign: own.sign,
        verify,
        self: { id: own.id, host: '10.0.0.1', port: 7000, incarnation: 5 },
      },
      1e12,
    )
    late.addMembers([testMember(1)], 1e12)
    assert.deepEqual(kinds(late.receive(old, testMember(1), 1e12)), ['refused'])
    assert.deepEqual(ids(late.members()), [testKey(1).id])
  })
})

describe('suspicion', () => {
  test('a reported death is a suspicion, and the member is pinged before it is declared dead', () => {
    const subject = acquainted([1, 2])
    const effects = subject.receive(ping(testMember(1), [testMember(2, 1, 'dead')]), testMember(1), 2)
    assert.deepEqual(kinds(effects), ['suspected'])
    let pinged = 0
    const events = live(subject, 6000, (to, sequence, now) => {
      if (to === 1) subject.receive(ack(testMember(1), sequence), testMember(1), now)
      else pinged++
    })
    assert.deepEqual(events, ['failed'])
    assert.ok(pinged > 0)
  })

  test('an unreachable member is probed next, and the report counts once if it is suspected', () => {
    const subject = acquainted([1, 2, 3, 4, 5, 6, 7, 8, 9])
    assert.deepEqual(subject.reportUnreachable(testKey(7).id, 0), [])
    let first: number | undefined
    live(subject, 500, to => (first ??= to))
    assert.equal(first, 7)
    subject.receive(
      ping(testMember(1), [{ ...testMember(2, 1, 'suspect'), accusers: [1] }]),
      testMember(1),
      400,
    )
    for (let i = 0; i < 2; i++) subject.reportUnreachable(testKey(2).id, 400)
    assert.deepEqual(subject.reportUnreachable(testKey(99).id, 400), [])
    assert.equal(subject.live().find(member => member.id === testKey(2).id)!.status, 'suspect')
  })

  test('refutes with the next signed incarnation, also against its earlier run, but not against a forgery', () => {
    const subject = acquainted([1])
    const accused = signMember({ ...subject.self() }, own.sign)
    const apply = (claim: Member) => subject.receive(ping(testMember(1), [claim]), testMember(1), 1)
    const effects = apply({ ...accused, status: 'dead' })
    assert.deepEqual(kinds(effects), ['refuted'])
    assert.equal(sends(effects)[0]!.message.sender.incarnation, 6)
    const earlier = signMember({ ...subject.self(), incarnation: 40 }, own.sign)
    apply({ ...earlier, incarnation: 50 })
    assert.equal(subject.self().incarnation, 6)
    apply(earlier)
    assert.equal(subject.self().incarnation, 41)
  })
})

describe('the routing view', () => {
  const accusation = (accuser: number, incarnation = 1): Accusation =>
    signAccusation({ id: testKey(9).id, incarnation, accuser: testKey(accuser).id }, testKey(accuser).sign)
  const frameWith = (source: number, accusations: Accusation[]): ProbeFrame => ({
    ...ping(testMember(source)),
    accusations,
  })

  test('leaves out a member that many accuse, until the accusations decay', () => {
    const subject = acquainted([1, 2, 3, 4, 5, 6, 9])
    for (let i = 1; i <= 5; i++)
      assert.deepEqual(kinds(subject.receive(frameWith(1, [accusation(i)]), testMember(1), 1)), [])
    assert.deepEqual(kinds(subject.receive(frameWith(2, [accusation(6)]), testMember(2), 1)), ['damped'])
    assert.equal(subject.routable().length, 6)
    assert.equal(subject.live().length, 7)
    const events = live(subject, 120_000, (to, sequence, now) => {
      subject.receive(ack(testMember(to), sequence), testMember(to), now)
    })
    assert.deepEqual(
      events.filter(kind => kind !== 'sampled'),
      ['restored'],
    )
  })

  test('is not changed by a single liar or by invalid signatures', () => {
    const subject = acquainted([1, 2, 9])
    for (let i = 0; i < 20; i++)
      subject.receive(frameWith(1, [accusation(1), accusation(2)]), testMember(1), 1)
    assert.equal(subject.routable().length, 3)
    const forged = { ...accusation(2), incarnation: 2 }
    assert.deepEqual(kinds(subject.receive(frameWith(1, [forged]), testMember(1), 1)), ['refused'])
    for (let i = 20; i < 30; i++)
      assert.deepEqual(kinds(subject.receive(frameWith(1, [accusation(i)]), testMember(1), 1)), [])
  })
})

describe('coordinates', () => {
  test('are sent with pings and acks, and a direct answer is a sample', () => {
    const subject = new Membership(
      {
        tuning: fastTuning,
        random: seededRandom(1),
        sign: own.sign,
        verify,
        self: { id: own.id, host: '10.0.0.1', port: 7000, incarnation: 5 },
        coordinate: () => Uint8Array.of(4, 2),
      },
      0,
    )
    subject.addMembers([testMember(1), testMember(2)], 0)
    const result = subject.receive({ ...ping(testMember(1)), coordinate: Uint8Array.of(7) }, testMember(1), 5)
    assert.ok(result.some(each => each.do === 'emit' && each.event.kind === 'placed'))
    const [pinged] = sends(subject.measure(testKey(2).id, 10))
    assert.ok(pinged!.message.kind === 'ping')
    assert.deepEqual([...pinged!.message.coordinate], [4, 2])
    assert.deepEqual(subject.measure(testKey(1).id, 11), [])
    const answer = { ...ack(testMember(2), pinged!.message.sequence), coordinate: Uint8Array.of(9) }
    const [sampled] = subject.receive(answer, testMember(2), 35)
    assert.ok(sampled?.do === 'emit' && sampled.event.kind === 'sampled')
    assert.deepEqual([sampled.event.rttMs, ...sampled.event.coordinate], [25, 9])
  })
})

describe('membership', () => {
  test('ignores an unexpected answer', () => {
    const subject = machine()
    const [sync] = sends(subject.join([testMember(1)], 0))
    assert.equal(sync!.message.kind, 'sync')
    const reply = (sequence: number): Message => ({
      kind: 'synced',
      ...frame(testMember(1), [testMember(2)], sequence),
      more: true,
    })
    assert.deepEqual(sends(subject.receive(reply(sync!.message.sequence + 1), testMember(1), 1)), [])
    assert.equal(subject.live().length, 0)
    const [next] = sends(subject.receive(reply(sync!.message.sequence), testMember(1), 1))
    assert.ok(next!.message.kind === 'sync' && next!.message.after === testKey(2).id)
    assert.deepEqual(sends(subject.receive(reply(sync!.message.sequence), testMember(1), 1)), [])
  })

  test('answers a sync within the size of the request', () => {
    const subject = acquainted(Array.from({ length: 20 }, (_, i) => i + 1))
    for (const room of [0, 1, membersPerFrameMax]) {
      const sync: Message = { kind: 'sync', ...frame(testMember(1)), after: '', room }
      const [reply] = sends(subject.receive(sync, testMember(1), 2))
      assert.ok(reply!.message.kind === 'synced' && reply!.message.more)
      assert.equal(reply!.message.updates.length, room)
    }
  })

  test('a helper reports its result, also if there was no answer', () => {
    const subject = acquainted([1, 2])
    const query: Message = { kind: 'ping-req', ...frame(testMember(1), [], 77), target: testKey(2).id }
    const [pinged] = sends(subject.receive(query, testMember(1), 0))
    assert.deepEqual([pinged!.to.port, pinged!.message.kind], [7002, 'ping'])
    const late = sends(subject.wake(0.8 * fastTuning.probeTimeoutMs)).find(({ to }) => to.port === 7001)
    assert.deepEqual([late!.message.kind, late!.message.sequence], ['nack', 77])
    const [vouch] = sends(subject.receive(ack(testMember(2), pinged!.message.sequence), testMember(2), 110))
    assert.deepEqual([vouch!.message.kind, vouch!.message.sequence], ['indirect-ack', 77])
  })

  for (const [rttMs, nackMs] of [
    [430, 460],
    [60_000, 480],
  ] as const)
    test(`a helper waits ${nackMs} ms for a member that is ${rttMs} ms away`, () => {
      const subject = acquainted([1, 2], wideTuning, rttMs)
      const query: Message = { kind: 'ping-req', ...frame(testMember(1), [], 77), target: testKey(2).id }
      subject.receive(query, testMember(1), 0)
      const hasGivenUp = (now: number) =>
        sends(subject.wake(now)).some(({ message }) => message.kind === 'nack')
      assert.deepEqual([hasGivenUp(nackMs - 1), hasGivenUp(nackMs + 1)], [false, true])
    })

  test('a distant member is not suspected before a helper can have answered', () => {
    const rttMs = 430
    const subject = acquainted([1, 2], wideTuning, rttMs)
    let askedAt = Number.POSITIVE_INFINITY
    for (let now = 0; now < askedAt + 2 * rttMs; now = subject.wakeAt()) {
      const effects = subject.wake(now)
      assert.ok(!kinds(effects).includes('suspected'), `at ${now} ms`)
      if (sends(effects).some(({ message }) => message.kind === 'ping-req')) askedAt = Math.min(askedAt, now)
    }
  })

  test('reports a member that answers only a helper', () => {
    const subject = acquainted([1, 2])
    let asked: ReturnType<typeof sends>[number] | undefined
    let now = 0
    while (asked === undefined) {
      now = subject.wakeAt()
      asked = sends(subject.wake(now)).find(({ message }) => message.kind === 'ping-req')
    }
    const helper = testMember(asked.to.port - 7000)
    const target = testKey(7003 - asked.to.port).id
    const vouch: Message = { kind: 'indirect-ack', ...frame(helper, [], asked.message.sequence), target }
    const events = subject.receive(vouch, helper, now).flatMap(one => (one.do === 'emit' ? one.event : []))
    assert.deepEqual(events, [
      { kind: 'indirect', member: subject.members().find(({ id }) => id === target) },
    ])
  })

  test('announces its departure once and then stops', () => {
    const subject = acquainted([1])
    const [goodbye] = sends(subject.leave())
    assert.equal(goodbye!.message.sender.status, 'left')
    assert.deepEqual(subject.leave(), [])
    assert.deepEqual(subject.wake(10_000), [])
    assert.deepEqual(subject.receive(ping(testMember(1)), testMember(1), 10_000), [])
    assert.equal(subject.wakeAt(), Number.POSITIVE_INFINITY)
  })

  test('a member that has left hears of later departures, but keeps the last other member', () => {
    const goodbyeOf = (number: number) =>
      ping(signMember({ ...testMember(number), status: 'left' }, testKey(number).sign))
    const subject = acquainted([1, 2, 3])
    subject.receive(goodbyeOf(1), testMember(1), 0)
    const told = sends(subject.leave()).map(({ to }) => to.port)
    assert.deepEqual(told.sort(), [7001, 7002, 7003])
    const forged = ping({ ...testMember(3), status: 'left' })
    assert.deepEqual(kinds(subject.receive(forged, testMember(3), 1)), ['refused'])
    const effects = subject.receive(goodbyeOf(2), testMember(2), 1)
    assert.deepEqual([kinds(effects), sends(effects)], [['left'], []])
    subject.receive(goodbyeOf(3), testMember(3), 2)
    assert.deepEqual(ids(subject.routable()), [testMember(3).id])
  })

  test('a frozen process reads queued frames before it evaluates probes, and does not use their round trips', () => {
    const subject = acquainted([1])
    let probe: { message: Message } | undefined
    for (let i = 0; !probe && i < 5; i++)
      probe = sends(subject.wake(subject.wakeAt())).find(({ message }) => message.kind === 'ping')
    const thawedAt = subject.wakeAt() + 10_000
    assert.deepEqual(kinds(subject.wake(thawedAt)), [])
    assert.ok(subject.wakeAt() > thawedAt)
    assert.deepEqual(
      kinds(subject.receive(ack(testMember(1), probe!.message.sequence), testMember(1), thawedAt)),
      [],
    )
    assert.deepEqual(kinds(subject.wake(subject.wakeAt())), [])
  })
})

describe('a member that was cut off from all others', () => {
  /** Returns the ports that get a request for their members in the ten seconds from `fromAt`. */
  function askedPorts(subject: Membership, fromAt: number): number[] {
    const ports = new Set<number>()
    for (let now = 0; now < fromAt + 10_000; now = Math.max(now + 1, subject.wakeAt()))
      for (const { to, message } of sends(subject.wake(now)))
        if (now >= fromAt && message.kind === 'sync') ports.add(to.port)
    assert.deepEqual(subject.live(), [])
    return [...ports]
  }

  test('asks those that it takes for dead, although it has joined through nobody', () => {
    assert.deepEqual(askedPorts(acquainted([1]), 120_000), [testMember(1).port])
  })

  test('asks an address that it was given among members, when it has forgotten them', () => {
    const subject = acquainted([1], { ...fastTuning, forgetMs: 1000 })
    assert.deepEqual(subject.join([testMember(2)], 0), [])
    assert.deepEqual(askedPorts(subject, 120_000), [testMember(2).port])
  })
})

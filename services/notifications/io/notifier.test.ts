import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addressOf, away, problem, World } from '../testing-world.ts'

test('three edges send one message when a problem has lasted, and one when it is over', async () => {
  const world = await World.of(3)
  world.setAll(problem('changes'))
  await world.pass(1.8)
  assert.deepEqual(world.taken, [])
  await world.pass(30)
  assert.deepEqual(world.taken, ['+changes'])
  world.setAll()
  await world.pass(30)
  assert.deepEqual(world.taken, ['+changes', '-changes'])
})

for (const dead of [1, 2, 3])
  test(`the death of edge ${dead} and the changes that wait for it share two messages`, async () => {
    const world = await World.of(3)
    await world.stop(dead)
    await world.pass(0.5)
    world.setAll(problem('changes'))
    await world.pass(10)
    world.setAll()
    await world.start(dead)
    await world.pass(15)
    const edge = `edge ${addressOf(dead)}`
    assert.deepEqual(world.taken, [`+changes, +${edge}`, `-changes, -${edge}`])
  })

test('planned restarts cause no message, and repeat none', async () => {
  const world = await World.of(3)
  world.problems.set(2, [problem('space')])
  await world.pass(3)
  for (const edge of [1, 2, 3, 1, 2, 3]) {
    await world.stop(edge)
    await world.pass(1.5)
    await world.start(edge)
    await world.pass(1)
  }
  assert.deepEqual(world.taken, ['+space 192.0.2.2'])
})

test('a sole edge remembers its notifications across a restart', async () => {
  const world = await World.of(1)
  world.setAll(problem('backup'))
  await world.pass(3)
  await world.stop(1)
  await world.start(1)
  await world.pass(10)
  assert.deepEqual(world.taken, ['+backup 192.0.2.1'])
  await world.stop(1)
  world.setAll()
  await world.start(1)
  await world.pass(5)
  assert.deepEqual(world.taken, ['+backup 192.0.2.1', '-backup 192.0.2.1'])
})

test('a failed disk is reported within two rounds', async () => {
  const world = await World.of(1)
  world.problems.set(1, [problem('disk')])
  await world.pass(1 / 3)
  assert.deepEqual(world.taken, ['+disk 192.0.2.1'])
})

test('a sole edge that cannot record a message says so, and does not reuse its id after a restart', async () => {
  const world = await World.of(1)
  const loseWrites = world.snapshotOfFiles()
  world.setAll(problem('disk'))
  world.answer = () => (world.attempts.length === 0 ? away : undefined)
  await world.pass(2)
  await world.stop(1)
  loseWrites()
  await world.start(1)
  await world.pass(2)
  const [failed, repeated, next] = world.attempts.map(({ message }) => message)
  assert.equal(repeated!.id, failed!.id)
  assert.notEqual(next!.id, repeated!.id)
  assert.match(repeated!.began[0]!.hint, /no all-clear/)
})

test('an edge that joins later takes over, and the problem of a dead edge ends only with its removal', async () => {
  const world = await World.of(1)
  world.problems.set(1, [problem('disk')])
  await world.pass(3)
  await world.start(2)
  await world.pass(1)
  await world.stop(1)
  await world.pass(30)
  assert.deepEqual(world.taken, ['+disk 192.0.2.1', '+edge 192.0.2.1'])
  world.registered.delete(1)
  await world.pass(5)
  assert.deepEqual(world.taken.slice(2), ['-disk 192.0.2.1, -edge 192.0.2.1'])
})

for (const [badMinutes, goodMinutes, countMax] of [
  [0.5, 0.5, 2],
  [3, 5, 4],
  [3, 20, 6],
] as const)
  test(`a fault that returns after ${goodMinutes} minutes causes at most ${countMax} messages`, async () => {
    const world = await World.of(2)
    for (let minutes = 0; minutes < 120; minutes += badMinutes + goodMinutes) {
      world.setAll(problem('changes'))
      await world.pass(badMinutes)
      world.setAll()
      await world.pass(goodMinutes)
    }
    await world.pass(61)
    assert.ok(world.taken.length <= countMax, `${world.taken}`)
    assert.equal(world.taken.at(-1), '-changes')
  })

test('sites that fail at different edges are one message, and a later site is added once', async () => {
  const world = await World.of(3)
  for (const edge of [1, 2, 3]) world.problems.set(edge, [problem('certificate', [`site${edge}`, 'shop'])])
  await world.pass(5)
  assert.deepEqual(world.attempts[0]!.message.began[0]!.subjects.toSorted(), [
    'shop',
    'site1',
    'site2',
    'site3',
  ])
  world.problems.set(2, [problem('certificate', ['blog'])])
  await world.pass(10)
  assert.deepEqual(world.taken, ['+certificate'])
  await world.pass(60)
  assert.deepEqual(world.taken, ['+certificate', '+certificate'])
})

test('each site with lasting errors is reported at once and by name, also right after another message', async () => {
  const world = await World.of(2)
  const errorsOf = (site: string) => [{ ...problem('errors', [site]), what: `${site} fails` }]
  world.problems.set(1, errorsOf('shop'))
  await world.pass(0.34)
  world.problems.set(2, errorsOf('blog'))
  await world.pass(0.34)
  assert.deepEqual(world.taken, ['+errors', '+errors'])
  assert.match(world.attempts[1]!.message.began[0]!.what, /blog fails/)
  await world.pass(60)
  assert.equal(world.taken.length, 2)
})

test('the outage of a partner is reported at once, unlike its restart', async () => {
  const world = await World.of(1)
  world.setAll(problem('partner', ['cdn.example.org']))
  await world.pass(0.75)
  assert.deepEqual(world.taken, [])
  world.setAll(problem('partner', ['outage of cdn.example.org']))
  await world.pass(0.34)
  assert.deepEqual(world.taken, ['+partner'])
})

test('all edges honour Retry-After, and the message arrives once with its first id', async () => {
  const world = await World.of(3)
  world.answer = () => ({ why: '429', isAnswered: true, retryAfterMs: 20 * 60_000 })
  world.setAll(problem('split'))
  await world.pass(5)
  await world.stop(world.attempts[0]!.edge)
  await world.start(world.attempts[0]!.edge)
  world.answer = () => undefined
  await world.pass(40)
  const [first, second] = world.attempts
  assert.equal(world.attempts.length, 2)
  assert.ok(second!.at - first!.at >= 20 * 60_000)
  assert.equal(second!.message.id, first!.message.id)
  assert.deepEqual(world.taken, ['+split'])
})

test('a webhook that was down is notified of a problem resolved meanwhile', async () => {
  const world = await World.of(3)
  world.answer = () => away
  world.setAll(problem('changes'))
  await world.pass(10)
  world.setAll()
  await world.pass(50)
  assert.ok(world.attempts.length < 30, `${world.attempts.length}`)
  world.answer = () => undefined
  await world.pass(30)
  assert.deepEqual(world.taken, ['+changes, -changes'])
})

for (const working of [1, 2, 3])
  test(`edge ${working} sends if the others cannot reach the webhook`, async () => {
    const world = await World.of(3)
    world.answer = edge => (edge === working ? undefined : away)
    world.setAll(problem('changes'))
    await world.pass(4)
    assert.deepEqual(world.taken, ['+changes'])
  })

for (const edge of [1, 2, 3])
  test(`edge ${edge} does not blame the others after it was cut off`, async () => {
    const world = await World.of(3)
    world.cutOff = edge
    await world.pass(20)
    world.cutOff = undefined
    await world.pass(20)
    assert.deepEqual(world.taken, [`+edge ${addressOf(edge)}`, `-edge ${addressOf(edge)}`])
  })

test('a new webhook is notified of open problems', async () => {
  const world = await World.of(2)
  world.setAll(problem('changes'))
  await world.pass(5)
  await world.setWebhook('http://receiver.test/b')
  await world.pass(5)
  assert.deepEqual(world.taken, ['+changes', '+changes'])
})

test('the network sends one heartbeat a minute, and none while no edge serves', async () => {
  const world = await World.of(3)
  for (let deaths = 0; deaths < 2; deaths++) {
    world.beats.length = 0
    await world.pass(10)
    assert.equal(world.beats.length, 10)
    await world.stop(world.beats[0]!)
  }
  world.serves = false
  world.beats.length = 0
  await world.pass(10)
  assert.deepEqual(world.beats, [])
})

test('a removed edge sends nothing', async () => {
  const world = await World.of(1)
  world.registered.delete(1)
  world.beats.length = 0
  world.problems.set(1, [problem('changes')])
  await world.pass(10)
  assert.deepEqual([world.attempts, world.beats], [[], []])
})

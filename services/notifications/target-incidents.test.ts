import assert from 'node:assert/strict'
import { test } from 'node:test'
import { testTarget } from '../health/api/testing-targets.ts'
import { away, problem, World } from './testing-world.ts'
import { webhookRequest } from './webhook-request.ts'

const failing = (site = 'shop') => testTarget(site)
const healthy = (site = 'shop') => testTarget(site, { state: 'healthy' })
/** A check needs the rest of the 90 s that are promised. */
const reportedMinutes = 0.84
const promptMinutes = 0.34

const lastText = (world: World): string =>
  webhookRequest({ url: 'https://ntfy.test/', format: 'ntfy' }, world.attempts.at(-1)!.message, 'cdn.test', 0)
    .body

test('each failure and each end is one prompt message with the origin, its site and the reason', async () => {
  const world = await World.of(3)
  const expected: string[] = []
  for (let outage = 0; outage < 2; outage++) {
    world.targets = [failing()]
    await world.pass(reportedMinutes)
    expected.push('+origin shop')
    assert.deepEqual(world.taken, expected)
    assert.match(
      lastText(world),
      /the origin http:\/\/203.0.113.20 of shop is failing: the connection was refused/,
    )
    world.targets = [healthy()]
    await world.pass(promptMinutes)
    expected.push('-origin shop')
    assert.deepEqual(world.taken, expected)
    assert.match(lastText(world), /Over: the origin http:\/\/203.0.113.20 of shop is healthy again/)
  }
  await world.pass(60)
  assert.deepEqual(world.taken, expected)
  assert.equal(new Set(world.attempts.map(({ message }) => message.id)).size, 4)
})

test('a second target gets its own prompt message, also right after one about an edge', async () => {
  const world = await World.of(2)
  world.targets = [failing()]
  world.setAll(problem('changes'))
  await world.pass(2.2)
  world.targets = [failing(), failing('blog')]
  await world.pass(reportedMinutes)
  assert.deepEqual(world.taken, ['+origin shop', '+changes', '+origin blog'])
})

test('targets that fail within one round share a message, and so do their ends', async () => {
  const world = await World.of(3)
  for (const state of [failing, healthy]) {
    world.targets = [state('a'), ...world.targets.slice(1)]
    await world.pass(1 / 6)
    world.targets = ['a', 'b', 'c'].map(state)
    await world.pass(5)
  }
  assert.deepEqual(
    world.attempts.map(({ message }) => [message.began.length, message.ended.length]),
    [
      [3, 0],
      [0, 3],
    ],
  )
})

test('hundreds of targets repeat nothing, and fill a bounded table', async () => {
  const world = await World.of(1)
  const all = Array.from({ length: 620 }, (_, i) => `site${i}`)
  world.targets = all.map(failing)
  await world.pass(1)
  world.targets = all.map(healthy)
  await world.pass(2)
  for (const part of ['began', 'ended'] as const) {
    const sites = world.attempts.flatMap(({ message }) => message[part].flatMap(one => one.subjects))
    assert.deepEqual([sites.length, new Set(sites).size], [620, 620])
  }
  assert.equal(world.attempts.length, 3)
  assert.ok(world.noticesOf(1).toldTargets().size <= 600)
})

for (const [badMinutes, goodMinutes, countMax] of [
  [0.2, 0.2, 6],
  [0.5, 0.5, 6],
  [3, 6, 8],
] as const)
  test(`a target that fails again after ${goodMinutes} minutes becomes one incident`, async () => {
    const world = await World.of(2)
    for (let minutes = 0; minutes < 120; minutes += badMinutes + goodMinutes) {
      world.targets = [failing()]
      await world.pass(badMinutes)
      world.targets = [healthy()]
      await world.pass(goodMinutes)
    }
    await world.pass(61)
    assert.ok(world.taken.length <= countMax, `${world.taken}`)
    assert.equal(world.taken.at(-1), '-origin shop')
  })

for (const count of [1, 3])
  test(`restarts of ${count} edges neither repeat nor end an incident`, async () => {
    const world = await World.of(count)
    world.targets = [failing()]
    await world.pass(1)
    for (const edge of [...world.registered, ...world.registered]) {
      await world.stop(edge)
      await world.pass(0.5)
      await world.start(edge)
      await world.pass(1.5)
    }
    assert.deepEqual(world.taken, ['+origin shop'])
  })

test('another edge reports the end after the sender has died', async () => {
  const world = await World.of(3)
  world.targets = [failing()]
  await world.pass(1)
  await world.stop(world.attempts[0]!.edge)
  world.targets = [healthy()]
  await world.pass(promptMinutes)
  assert.deepEqual(world.taken, ['+origin shop', '-origin shop'])
})

test('a webhook that was down learns of an outage that is over', async () => {
  const world = await World.of(3)
  world.answer = () => away
  world.targets = [failing()]
  await world.pass(1)
  world.targets = [healthy()]
  await world.pass(40)
  world.answer = () => undefined
  await world.pass(30)
  assert.deepEqual(world.taken, ['+origin shop, -origin shop'])
  assert.match(
    lastText(world),
    /^cdn.test has recovered .*\nProblem: .*\n {2}This failure ended before .*\nOver: /,
  )
})

for (const [outcome, targets, text] of [
  ['removed', [], /of shop was removed/],
  [
    'not-checked',
    [testTarget('shop', { state: 'not-checked', reason: 'it is private' })],
    /not checked: it is private/,
  ],
] as const)
  test(`a target that is ${outcome} is not said to have recovered`, async () => {
    const world = await World.of(2)
    world.targets = [failing()]
    await world.pass(1)
    world.targets = [testTarget('shop', { state: 'not-checked', isPending: true })]
    await world.pass(10)
    assert.deepEqual(world.taken, ['+origin shop'])
    world.targets = targets
    await world.pass(10)
    assert.deepEqual(world.taken, ['+origin shop', '-origin shop'])
    assert.match(lastText(world), text)
    assert.doesNotMatch(lastText(world), /recovered|healthy/)
  })

test('the symptoms of a dead origin cause no message, but those of other sites do', async () => {
  const world = await World.of(3)
  world.targets = [failing(), testTarget('blog', { affectsVisitors: false })]
  world.setAll(...['errors', 'pages', 'application', 'origin'].map(kind => problem(kind, ['shop'])))
  await world.pass(30)
  assert.equal(world.taken.length, 1)
  world.setAll(problem('errors', ['blog', 'shop']))
  await world.pass(5)
  assert.deepEqual(world.taken.slice(1), ['+errors'])
  assert.deepEqual(world.attempts[1]!.message.began[0]!.subjects, ['blog'])
})

test('errors that were reported do not end because the origin dies', async () => {
  const world = await World.of(2)
  world.setAll(problem('errors', ['shop']))
  await world.pass(5)
  world.targets = [failing()]
  await world.pass(30)
  assert.deepEqual(world.taken, ['+errors', '+origin shop'])
})

test('a failing service does not hide the errors of its site', async () => {
  const world = await World.of(2)
  world.targets = [testTarget('shop', { kind: 'service' })]
  world.setAll(problem('errors', ['shop']))
  await world.pass(5)
  assert.deepEqual(world.taken, ['+errors', '+service shop'])
})

test('an edge that returns does not repeat an incident that ended while it was down', async () => {
  const world = await World.of(2)
  world.targets = [failing()]
  await world.pass(1)
  await world.stop(1)
  world.targets = [healthy()]
  await world.pass(0.5)
  await world.start(1, [failing()])
  await world.pass(10)
  assert.deepEqual(world.taken, ['+origin shop', '-origin shop'])
})

test('restarts send no message, although the state shows each for half a minute', async () => {
  const world = await World.of(2)
  for (let restart = 0; restart < 3; restart++) {
    world.targets = [failing()]
    await world.pass(0.5)
    world.targets = [healthy()]
    await world.pass(0.5)
  }
  await world.pass(30)
  assert.deepEqual(world.taken, [])
})

test('an origin that refuses one edge is reported with that cause, and without its symptoms', async () => {
  const world = await World.of(2)
  const reason = 'it fails only at the edge 192.0.2.2, where its port is closed'
  world.targets = [
    testTarget('shop', { state: 'healthy', affectsVisitors: false, failingEdge: '192.0.2.2', reason }),
  ]
  world.problems.set(2, [problem('pages', ['shop']), problem('errors', ['shop'])])
  await world.pass(reportedMinutes)
  assert.match(
    lastText(world),
    /^Problem: the origin \S+ of shop fails only at the edge 192.0.2.2, where its port is closed\n.* firewall/m,
  )
  await world.pass(10)
  world.targets = [healthy()]
  world.setAll()
  await world.pass(10)
  assert.deepEqual(world.taken, ['+origin shop', '-origin shop'])
})

test('a tunnel is one incident, however many edges carry it', async () => {
  const world = await World.of(2)
  const carried = (...states: ('failing' | 'healthy')[]) =>
    states.map((state, i) => ({
      ...testTarget('shop', { kind: 'service', name: 'home.shop', isTunnel: true, state }),
      id: `tunnel ${i}`,
      target: `192.0.2.${i + 1}:80`,
    }))
  world.targets = carried('failing', 'failing')
  await world.pass(1)
  assert.match(lastText(world), /home.shop of shop at the end of its tunnel is failing/)
  assert.equal(world.attempts[0]!.message.began.length, 1)
  world.targets = carried('healthy', 'failing')
  await world.pass(1)
  assert.deepEqual(world.taken, ['+service shop'])
  world.targets = carried('healthy', 'healthy')
  await world.pass(1)
  assert.deepEqual(world.taken, ['+service shop', '-service shop'])
})

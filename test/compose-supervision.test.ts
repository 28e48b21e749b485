// How services are supervised, from the Compose file to the containers. Each row names its clause in 05-services.md of
// the Compose Specification, or in the references of Docker to which it points. "INXT" marks a rule of our own.

import assert from 'node:assert/strict'
import { test } from 'node:test'
import type { ServiceOrder } from '../features/containers/api.ts'
import { healthOf, unpackedService } from '../features/containers/client/pack-services.ts'
import { readCompose } from '../features/containers/service/compose/compose-file.ts'
import { type Definition, Supervisor } from '../features/containers/service/supervisor.ts'
import { type Script, TestContainers } from '../features/containers/service/testing-containers.ts'
import { TestClock } from '../services/testing-clock.ts'

interface Row {
  readonly clause: string
  readonly what: string
  /** Holds the keys of each service in the Compose file. `web` is the ingress, and always there. */
  readonly file: Readonly<Record<string, string>>
  readonly options?: string
  /** The image of `db` has this HEALTHCHECK. */
  readonly image?: Parameters<typeof healthOf>[1]['Healthcheck']
  readonly scripts?: Readonly<Record<string, Script>>
  /** A number lets seconds pass. The others are commands, such as `stop`, `restart db` and `update web`. */
  readonly steps: readonly (number | string)[]
  /** Only the named facts are compared. A service has its state, its health and the number of its starts. */
  readonly expect: Readonly<Record<string, unknown>>
}

const check = (more = ''): string => `healthcheck: { test: [CMD, check], interval: 10s, ${more} }`
const waits = (condition: string, more = ''): string =>
  `depends_on: { db: { condition: ${condition}, ${more} } }`
const never = (): boolean => false
const ofImage = { Test: ['CMD', 'own'], Interval: 20e9, Retries: 1 }

const rows: readonly Row[] = [
  {
    clause: 'restart',
    what: 'the default is "no": a service that crashes stays down, and the others go on',
    file: { db: '' },
    scripts: { db: { ends: [10, 1] } },
    steps: [100],
    expect: {
      db: 'exited 1',
      web: 'running 1',
      state: 'running',
      problem: 'the service db exited with code 1',
    },
  },
  {
    clause: 'restart',
    what: '"no" also holds for the entrance',
    file: { web: 'restart: "no"' },
    scripts: { web: { ends: [10, 1] } },
    steps: [100],
    expect: { web: 'exited 1', state: 'failing' },
  },
  {
    clause: 'restart',
    what: '"always" restarts after exit code 0',
    file: { db: 'restart: always' },
    scripts: { db: { ends: [20, 0] } },
    steps: [50],
    expect: { db: 'running 3', web: 'running 1' },
  },
  {
    clause: 'restart',
    what: '"always" never gives up, and pauses for at most 30 s',
    file: { db: 'restart: always' },
    scripts: { db: { ends: [0, 1] } },
    steps: [300],
    expect: { db: 'restarting 14', state: 'running', startFailure: 'the service db exited with code 1' },
  },
  {
    clause: 'restart',
    what: '"on-failure" restarts after an error',
    file: { db: 'restart: on-failure' },
    scripts: { db: { ends: [20, 2] } },
    steps: [50],
    expect: { db: 'running 3' },
  },
  {
    clause: 'restart',
    what: '"on-failure" leaves a service that has succeeded',
    file: { db: 'restart: on-failure' },
    scripts: { db: { ends: [20, 0] } },
    steps: [50],
    expect: { db: 'exited 1', problem: '' },
  },
  {
    clause: 'restart',
    what: '"on-failure:3" restarts three times',
    file: { db: 'restart: "on-failure:3"' },
    scripts: { db: { ends: [20, 2] } },
    steps: [300],
    expect: { db: 'exited 4' },
  },
  {
    clause: 'restart',
    what: '"unless-stopped" restarts whatever the exit code, until it is stopped',
    file: { db: 'restart: unless-stopped' },
    scripts: { db: { ends: [20, 0] } },
    steps: [30, 'stop db', 100],
    expect: { db: 'stopped 2', state: 'running' },
  },
  {
    clause: 'restart',
    what: 'a kill for lack of memory is an error, and is named',
    file: { db: 'restart: on-failure' },
    scripts: { db: { ends: [20, 'memory'] } },
    steps: [30],
    expect: { db: 'running 2', exits: ['db memory'] },
  },
  {
    clause: 'healthcheck',
    what: 'a check runs at its interval',
    file: { db: check() },
    steps: [35],
    expect: { db: 'running healthy 1', checks: [1, 11, 21, 31] },
  },
  {
    clause: 'healthcheck',
    what: 'fewer failures in a row than `retries` leave a service healthy',
    file: { db: check('retries: 3') },
    scripts: { db: { passes: s => s % 30 < 10 } },
    steps: [200],
    expect: { db: 'running healthy 1', exits: [] },
  },
  {
    clause: 'healthcheck',
    what: '`retries` failures make it unhealthy, which stops and restarts nothing',
    file: { db: `${check('retries: 2')}, restart: always`, web: waits('service_healthy') },
    scripts: { db: { passes: s => s < 20 } },
    steps: [300],
    expect: { db: 'running unhealthy 1', web: 'running 1', state: 'running', exits: ['db unhealthy'] },
  },
  {
    clause: 'healthcheck',
    what: 'one success makes it healthy again',
    file: { db: check('retries: 1') },
    scripts: { db: { passes: s => s < 20 || s > 60 } },
    steps: [65],
    expect: { db: 'running healthy 1', problem: '', exits: ['db unhealthy'] },
  },
  {
    clause: 'healthcheck',
    what: 'a check that exceeds `timeout` fails, and holds up no other service',
    file: { db: check('timeout: 90s, retries: 1'), web: 'restart: always' },
    scripts: { db: { checkS: 100 }, web: { ends: [20, 1] } },
    steps: [100],
    expect: { db: 'running unhealthy 1', web: 'running 5' },
  },
  {
    clause: 'healthcheck',
    what: 'failures within `start_period` do not count, however long it is',
    file: { web: check('start_period: 10m, retries: 1') },
    scripts: { web: { passes: s => s > 590 } },
    steps: [600],
    expect: { web: 'running healthy 1', isReady: true, exits: [] },
  },
  {
    clause: 'healthcheck',
    what: 'a success ends `start_period`',
    file: { db: check('start_period: 10m, retries: 2') },
    scripts: { db: { passes: s => s < 5 } },
    steps: [25],
    expect: { db: 'running unhealthy 1' },
  },
  {
    clause: 'healthcheck',
    what: '`start_interval` applies until the first success',
    file: { db: check('start_period: 1m, start_interval: 3s') },
    scripts: { db: { passes: s => s > 6 } },
    steps: [20],
    expect: { checks: [1, 4, 7, 17] },
  },
  {
    clause: 'healthcheck',
    what: 'the HEALTHCHECK of the image applies',
    file: { db: '' },
    image: ofImage,
    steps: [30],
    expect: { checks: [1, 21], command: 'own' },
  },
  {
    clause: 'healthcheck',
    what: 'the file overrides single values of the image',
    file: { db: 'healthcheck: { interval: 2s }' },
    image: ofImage,
    steps: [6],
    expect: { checks: [1, 3, 5], command: 'own' },
  },
  ...['disable: true', 'test: [NONE]'].map(key => ({
    clause: 'healthcheck',
    what: `\`${key}\` turns the check of the image off`,
    file: { db: `healthcheck: { ${key} }` },
    image: ofImage,
    steps: [30],
    expect: { db: 'running 1', checks: [] },
  })),
  {
    clause: 'depends_on',
    what: 'the short syntax waits for the start, and not for health',
    file: { web: 'depends_on: [db]', db: check('start_period: 1m') },
    scripts: { db: { passes: never } },
    steps: [3],
    expect: { events: 'start db, start web', state: 'running', isReady: false },
  },
  {
    clause: 'depends_on',
    what: '`service_healthy` waits for the check',
    file: { web: waits('service_healthy'), db: check('start_period: 5m') },
    scripts: { db: { passes: never } },
    steps: [200],
    expect: { web: 'waiting 0', state: 'starting', startFailure: '' },
  },
  {
    clause: 'depends_on',
    what: 'a dependency that becomes unhealthy fails the start',
    file: { web: waits('service_healthy'), db: check('retries: 2') },
    scripts: { db: { passes: never } },
    steps: [22],
    expect: { web: 'waiting 0', state: 'failing', startFailure: 'the service db fails its health check' },
  },
  {
    clause: 'depends_on',
    what: '`service_completed_successfully` waits for exit code 0',
    file: { web: waits('service_completed_successfully'), db: '' },
    scripts: { db: { ends: [200, 0] } },
    steps: [204],
    expect: { db: 'exited 1', web: 'running 1', webAgeS: 4, isReady: true },
  },
  {
    clause: 'depends_on',
    what: 'another exit code starts no dependent service',
    file: { web: waits('service_completed_successfully'), db: '' },
    scripts: { db: { ends: [5, 139] } },
    steps: [60],
    expect: { web: 'waiting 0', startFailure: 'the service db exited with code 139 (SIGSEGV)' },
  },
  {
    clause: 'depends_on',
    what: '`required: false` goes on without a dependency that has failed',
    file: { web: waits('service_healthy', 'required: false'), db: check('retries: 1') },
    scripts: { db: { passes: never } },
    steps: [20],
    expect: { web: 'running 1', startFailure: '', isReady: true },
  },
  {
    clause: 'depends_on',
    what: '`restart: true` follows a restart by the owner',
    file: { web: waits('service_started', 'restart: true'), db: '' },
    steps: [5, 'restart db', 5],
    expect: { events: 'start db, start web, stop web, stop db, start db, start web' },
  },
  {
    clause: 'depends_on',
    what: '`restart: true` ignores a restart after a crash',
    file: { web: waits('service_started', 'restart: true'), db: 'restart: always' },
    scripts: { db: { ends: [20, 1] } },
    steps: [30],
    expect: { db: 'running 2', web: 'running 1' },
  },
  {
    clause: 'depends_on',
    what: 'a service stops before those that it depends on',
    file: { web: 'depends_on: [db]', db: '' },
    scripts: { web: { stopS: 40 } },
    steps: [5, 'stop', 45],
    expect: { events: 'start db, start web, stop web, stop db', state: 'stopped' },
  },
  {
    clause: 'docker compose up',
    what: 'an update restarts only the services that have changed',
    file: { web: 'depends_on: [db]', db: '' },
    steps: [5, 'update web', 5],
    expect: { db: 'running 1', web: 'running 2', isReady: true },
  },
  {
    clause: 'docker compose restart',
    what: 'one service restarts alone',
    file: { web: 'depends_on: [db]', db: '' },
    steps: [5, 'restart db', 5],
    expect: { db: 'running 2', web: 'running 1', exits: ['db order'] },
  },
  {
    clause: 'docker compose start',
    what: 'it starts what is stopped, and leaves what runs',
    file: { db: '' },
    steps: [5, 'stop db', 5, 'start', 5],
    expect: { db: 'running 2', web: 'running 1' },
  },
  {
    clause: 'INXT',
    what: 'a restart of the edge starts nothing again',
    file: { db: '', job: '' },
    scripts: { job: { ends: [1, 0] } },
    steps: [5, 'adopt', 5],
    expect: { db: 'running 1', web: 'running 1', job: 'exited 1', state: 'running' },
  },
  {
    clause: 'INXT',
    what: 'a reboot starts all services that are not stopped, whatever their policy',
    file: { web: 'depends_on: [db]', db: 'restart: always' },
    steps: [5, 'stop db', 5, 'reboot', 5],
    expect: { db: 'stopped 1', web: 'running 2' },
  },
  {
    clause: 'INXT',
    what: 'without a check of the owner, the port may open late, and no page is requested',
    file: {},
    scripts: { web: { answers: s => (s === 500 ? 'well' : 'closed') } },
    steps: [900],
    expect: { web: 'running 1', state: 'running', paths: [''] },
  },
  {
    clause: 'INXT',
    what: 'a `health` path that fails for 30 s restarts the ingress alone',
    file: { db: '' },
    options: 'health: /up',
    scripts: { web: { answers: s => (s < 20 ? 'well' : 'sick') } },
    steps: [60],
    expect: { db: 'running 1', web: 'running 2', state: 'running', paths: ['/up'], exits: ['web check'] },
  },
  ...(
    [
      ['no volume', {}, 5],
      ['a volume', { db: 'volumes: ["data:/data"]' }, 60],
      ['a check that passes early', { web: check('start_period: 10m') }, 15],
      ['the start period of another service', { db: check('start_period: 10m') }, 15],
    ] as const
  ).flatMap(([what, file, minutes]) =>
    [false, true].map(
      (isLate): Row => ({
        clause: 'INXT',
        what: `with ${what}, a closed port ${isLate ? 'fails after' : 'is awaited for'} ${minutes} minutes`,
        file,
        scripts: { web: { answers: () => 'closed' } },
        steps: [60 * minutes + (isLate ? 10 : -10)],
        expect: { hasStartFailed: isLate },
      }),
    ),
  ),
]

function definitionOf({ file, options = '', image }: Row): Definition {
  const lines = Object.entries({ web: '', ...file }).map(
    ([name, keys]) => `  ${name}: { image: x, ${name === 'web' ? 'ports: ["80"], ' : ''}${keys} }`,
  )
  const { services, entrance } = readCompose(
    ['services:', ...lines, 'volumes: { data: {} }', `x-inxt: { ${options} }`].join('\n'),
    {},
  )
  return {
    healthPath: entrance.health,
    services: services.map(service => ({
      ...unpackedService(service),
      health: healthOf(service.health, { Healthcheck: service.name === 'db' ? image : undefined }),
    })),
  }
}

async function factsAfter(row: Row): Promise<Record<string, unknown>> {
  const clock = new TestClock()
  const containers = new TestContainers(clock, row.scripts)
  const definition = definitionOf(row)
  const orders: Pick<ServiceOrder, 'action' | 'service' | 'at'>[] = []
  const exits: string[] = []
  const open = async (isAdopted: boolean): Promise<Supervisor> => {
    const opened = new Supervisor(definition, containers, clock.now)
    for (const [name, at] of isAdopted ? containers.startedAt : []) {
      const exit = await containers.exitOf(name)
      opened.adopt(name, exit ? { exit } : { runningMs: clock.now() - at })
    }
    opened.follow({ orders: () => orders, onExit: ({ service, cause }) => exits.push(`${service} ${cause}`) })
    return opened
  }
  let supervisor = await open(false)
  for (const step of row.steps) {
    const [action, service = ''] = `${step}`.split(' ')
    if (typeof step === 'number')
      for (let second = 0; second < step; second++) {
        await clock.pass(1000, 500)
        await supervisor.turn()
        await new Promise(setImmediate)
      }
    else if (action === 'update') await supervisor.update(definition, [service], async () => {})
    else if (action === 'adopt' || action === 'reboot') supervisor = await open(action === 'adopt')
    else orders.push({ action: action as ServiceOrder['action'], service, at: clock.now() })
  }
  const starts = (name: string): number => containers.events.filter(one => one === `start ${name}`).length
  const services = supervisor
    .services()
    .map(({ name, state, health }) => [name, [state, health ?? [], starts(name)].flat().join(' ')])
  return {
    ...Object.fromEntries(services),
    state: supervisor.state(),
    isReady: supervisor.isReady,
    problem: supervisor.problem(),
    startFailure: supervisor.startFailure(),
    hasStartFailed: supervisor.startFailure() !== '',
    exits,
    events: containers.events.join(', '),
    checks: containers.checks.map(({ ageS }) => ageS),
    command: containers.checks[0]?.command,
    paths: [...new Set(containers.probes)],
    webAgeS: (clock.now() - containers.startedAt.get('web')!) / 1000,
  }
}

for (const row of rows)
  test(`${row.clause}: ${row.what}`, async () => {
    const facts = await factsAfter(row)
    assert.deepEqual(Object.fromEntries(Object.keys(row.expect).map(key => [key, facts[key]])), row.expect)
  })

// The routes for applications in containers, and for the machines that run them.

import * as v from 'valibot'
import { defineRoutes, numberParameter, type ResponseOf } from '../../base/api/route.ts'
import { about, hex, type Infer, knownWord, nonNegative, wholeNumber } from '../../base/schema.ts'
import { textToSign } from '../../base/signed-texts.ts'
import { measuredMachine } from '../../overlay/offers/measured-machine.ts'

const roundTrip = about(v.nullable(v.number()), 'The measured or predicted round trip. Null if unknown.')

const engine = knownWord(['podman', 'kubernetes'], 'podman')

const terms = about(
  v.optional(
    v.object({
      allowsUnlimited: about(v.boolean(), 'Whether a service may run without limits for memory and CPU.'),
      memoryBytes: about(nonNegative, 'The memory shared by all applications of the machine.'),
      outgoing: about(
        knownWord(['direct', 'proxy', 'none'], 'none'),
        'How applications reach other servers: by ordinary connections, by an HTTP proxy, or not at all.',
      ),
    }),
  ),
  'What the machine grants to applications. Absent if it runs none.',
)

const machine = v.object({
  peer: v.string(),
  edge: about(v.string(), 'The IP address.'),
  cpu: about(v.number(), 'The number of free CPUs.'),
  memoryBytes: about(v.number(), 'The free memory.'),
  cpuHourInxt: about(nonNegative, 'The price of one CPU for an hour.'),
  gbMonthInxt: about(nonNegative, 'The price of 10⁹ bytes of memory for 730 hours.'),
  country: about(v.nullable(v.string()), 'Declared by the operator. Null unless measured distances agree.'),
  rttMs: roundTrip,
  diskBytes: about(
    v.optional(v.number()),
    'The space for the volumes of an application. It is 0 if the machine keeps none.',
  ),
  bytesPerS: about(v.optional(v.number()), 'The declared bandwidth of an application.'),
  architecture: about(v.optional(v.string()), 'The name that container images use, such as `amd64`.'),
  engine: about(v.optional(engine), 'Present if the query asks for it and the machine has answered.'),
  terms,
  reputation: about(v.optional(v.number()), 'Between 0 and 1.'),
  measured: about(v.optional(measuredMachine), 'Absent until another edge has measured the machine.'),
})

const volumeSnapshot = v.object({
  at: about(v.number(), 'The copy contains everything that was written before this time.'),
  owner: about(v.optional(v.string()), 'The account that the data belongs to.'),
})

const serviceState = v.object({
  name: v.string(),
  state: about(
    knownWord(['waiting', 'running', 'restarting', 'exited', 'stopped'], 'exited'),
    '`waiting`: for its dependencies. `exited`: it does not start again. `stopped`: by its owner.',
  ),
  health: about(
    v.optional(knownWord(['starting', 'healthy', 'unhealthy'], 'unhealthy')),
    'Present if the service runs and has a health check.',
  ),
  restarts: about(wholeNumber, 'The number of restarts by its policy.'),
  problem: about(v.optional(v.string()), 'How the service has failed.'),
  orderedAt: about(v.optional(v.number()), 'The date of the last order that the service has followed.'),
})

export const serviceExit = v.object({
  at: about(v.pipe(wholeNumber, v.maxValue(8e15)), 'The time in ms since the epoch.'),
  service: v.string(),
  cause: about(
    knownWord(['exit', 'signal', 'memory', 'start', 'unhealthy', 'check', 'order', 'update'], 'exit'),
    '`start`: the program could not start. `unhealthy`: it keeps running. `check`: the `health` path failed.',
  ),
  what: v.string(),
})

const serviceOrder = v.object({
  root: about(v.pipe(v.string(), v.regex(/^\w{1,200}$/)), 'The order holds while this version is published.'),
  service: about(v.pipe(v.string(), v.regex(/^[a-z0-9_.-]{0,40}$/)), 'The empty string selects all.'),
  action: v.picklist(['start', 'stop', 'restart']),
  at: about(v.pipe(wholeNumber, v.maxValue(8e15)), 'The time in ms since the epoch. The latest order wins.'),
  signature: hex(65),
})

export const diskUse = v.object({
  usedBytes: nonNegative,
  bytesMax: about(nonNegative, 'The limit, or less if the disk of the machine is nearly full.'),
})

const states = ['starting', 'running', 'failing', 'stopped', 'refused', 'none'] as const

const instance = v.object({
  state: about(
    knownWord(states, 'failing'),
    '`none`: the machine is not chosen. `refused`: it has no room, or runs no applications. `stopped`: by the owner.',
  ),
  root: about(
    v.string(),
    'The CID of the version that runs. It is empty unless all its services have started.',
  ),
  why: about(v.string(), 'Why a version or a service does not run.'),
  lacksMajority: about(v.optional(v.boolean()), 'Too few of the machines that keep the volumes answer.'),
  engine: about(v.optional(engine), '`kubernetes`: the machine is a cluster.'),
  terms,
  failedRoot: about(v.optional(v.string()), 'The programs of this published version did not start.'),
  volumes: about(
    v.optional(knownWord(['writing', 'none'], 'writing')),
    '`writing`: the machine holds the lease of the volumes. It is absent if the machine takes part in no leases.',
  ),
  load: about(v.optional(nonNegative), '1 if the instance is fully loaded. Only autoscaling reports it.'),
  visitors: about(
    v.optional(v.record(v.string(), nonNegative)),
    'Recent requests, by the edge that sent them.',
  ),
  services: about(v.optional(v.array(serviceState)), 'Present if the machine has containers for them.'),
  exits: about(v.optional(v.array(serviceExit)), 'The last exits on this machine, the newest one last.'),
  volumeUse: about(v.optional(diskUse), 'The size of all volumes, on the machine that runs the application.'),
  keepers: about(
    v.optional(v.array(v.string())),
    'The peers that keep the volumes, as the writer knows them.',
  ),
  architecture: about(v.optional(v.string()), 'The name that container images use, such as `amd64`.'),
  snapshot: about(v.optional(volumeSnapshot), 'The newest copy of the volumes on this machine.'),
})

const amount = v.optional(numberParameter(0, 1e15))
const word = v.pipe(v.string(), v.excludes('\0'))

const command = v.pipe(v.array(word), v.minLength(1), v.maxLength(200))

const cells = v.pipe(wholeNumber, v.maxValue(65_535))

const sessionRequest = v.object({
  machine: about(word, 'The peer id of this machine.'),
  task: v.variant('kind', [
    v.object({
      kind: v.literal('command'),
      service: word,
      command,
      hasTerminal: v.boolean(),
      size: about(v.optional(v.object({ rows: cells, columns: cells })), 'The size of the terminal.'),
    }),
    v.object({ kind: v.picklist(['export', 'import']), volume: word }),
  ]),
})

export const hostingApi = defineRoutes({
  machines: {
    method: 'GET',
    path: '/v1/machines',
    summary: 'Lists the machines for hire that fit the query, nearest first, and then some that do not fit.',
    caller: 'anybody',
    query: v.object({
      cpu: amount,
      memory: about(amount, 'Bytes.'),
      bandwidth: about(amount, 'Bytes per second.'),
      price: about(amount, 'The highest price for a month, in INXT.'),
      country: v.array(v.pipe(v.string(), v.regex(/^[A-Z]{2}$/, 'must have two capital letters'))),
      near: about(v.optional(v.string()), 'Distances are measured from the edges that store this site.'),
      engines: about(v.optional(v.string()), 'If it is present, the machines are asked for their engine.'),
      limit: about(amount, 'The maximum number of machines.'),
    }),
    response: v.object({ machines: v.array(machine) }),
  },
  application: {
    method: 'GET',
    path: '/v1/apps/<name>',
    summary: 'Returns an application and the state of its machines.',
    caller: 'anybody',
    response: v.object({
      name: v.string(),
      root: about(v.string(), 'The CID of the published version.'),
      count: about(wholeNumber, 'The number of machines that should run it at a time.'),
      machines: about(
        v.array(
          v.object({
            peer: v.string(),
            edge: v.string(),
            rttMs: roundTrip,
            ...instance.entries,
            state: about(
              knownWord([...states, 'silent'], 'failing'),
              '`silent`: the machine does not answer.',
            ),
          }),
        ),
        'The first machines in this order that can run the application do so.',
      ),
      takeover: about(
        v.optional(v.object({ isPossible: v.boolean(), why: v.string() })),
        'Whether a failover to another machine would work now, and why not.',
      ),
    }),
  },
  instance: {
    method: 'GET',
    path: '/inxt/apps/<name>',
    summary: 'Returns the state of an application on this machine.',
    caller: 'anybody',
    response: instance,
  },
  command: {
    method: 'POST',
    path: '/inxt/apps/<name>/commands',
    summary: 'Runs a command in a container. The grant names the SHA-256 of the body, and is accepted once.',
    caller: 'publisher',
    action: 'command',
    rate: { perS: 2, burst: 20 },
    bytesMax: 64 * 1024,
    body: v.object({
      machine: about(word, 'The peer id of this machine.'),
      service: about(word, 'The empty string selects the first service.'),
      command,
    }),
    response: v.object({
      code: about(v.pipe(v.number(), v.integer()), 'The exit code. It is 124 if the command took too long.'),
      stdout: v.string(),
      stderr: v.string(),
    }),
  },
  order: {
    method: 'POST',
    path: '/v1/apps/<name>/orders',
    summary: 'Starts, stops or restarts services. The signer needs the right to run commands.',
    caller: 'anybody',
    // The check of a signature takes about 2 ms.
    rate: { perS: 2, burst: 20 },
    bytesMax: 1024,
    body: serviceOrder,
    response: v.object({}),
  },
  session: {
    method: 'POST',
    path: '/inxt/apps/<name>/sessions',
    summary:
      'Returns a ticket for the stream of one session. The grant names its holder and the SHA-256 of the body.',
    caller: 'publisher',
    action: 'command',
    rate: { perS: 2, burst: 20 },
    bytesMax: 64 * 1024,
    body: sessionRequest,
    response: v.object({ ticket: v.string() }),
  },
  sessionStream: {
    method: 'GET',
    path: '/inxt/sessions/<ticket>',
    summary: 'Opens the stream of a session. The holder of the ticket proves its key in pinned TLS.',
    caller: 'anybody',
    upgrade: 'inxt-session',
  },
})

/** Returns the text to sign (EIP-191). */
export function orderText(
  network: string,
  name: string,
  { root, service, action, at }: Omit<ServiceOrder, 'signature'>,
): string {
  return textToSign('INXT order for services', {
    network,
    name,
    version: root,
    service: service || '*',
    action,
    at: new Date(at),
  })
}

export type DiskUse = Infer<typeof diskUse>
export type EngineName = Infer<typeof engine>
export type MachineTerms = NonNullable<Infer<typeof terms>>
export type SessionRequest = Infer<typeof sessionRequest>
export type VolumeSnapshot = Infer<typeof volumeSnapshot>
export type ServiceState = Infer<typeof serviceState>
export type ServiceExit = Infer<typeof serviceExit>
export type ServiceOrder = Infer<typeof serviceOrder>
export type AppResponse = Infer<typeof instance>
export type MachinesResponse = ResponseOf<typeof hostingApi.machines>
export type ApplicationResponse = ResponseOf<typeof hostingApi.application>
export type CommandResponse = ResponseOf<typeof hostingApi.command>

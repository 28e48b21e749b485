// biome-ignore-all lint/suspicious/noTemplateCurlyInString: Compose files write variables like this

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import * as fc from 'fast-check'
import { Fault } from '../../../../base/fault.ts'
import { readCompose } from './compose-file.ts'
import { Interpolation } from './compose-variables.ts'

const beside = (files: Readonly<Record<string, string>>) => ({ readText: (path: string) => files[path] })

const problemsOf = (text: string, files = {}): string[] => {
  try {
    readCompose(text, {}, beside(files))
  } catch (error) {
    assert(error instanceof Fault, `${error}`)
    return error.message.split('\n')
  }
  return []
}

describe('a Compose file', () => {
  test('becomes an application with its limits, variables and ingress', () => {
    const { services, ...rest } = readCompose(
      `
services:
  web:
    image: example/web:\${TAG:-1}
    command: serve --title "Hello you" 'a b'
    environment: ["GREETING=$$5", "MODE=\${MODE}"]
    ports: ["8080:80"]
    depends_on: [store]
    deploy: { resources: { limits: { cpus: "0.5", memory: 64M } } }
    tmpfs: /data
  store:
    build: { context: ./store, dockerfile: Containerfile }
    platform: linux/arm64/v8
    environment: { SIZE: 5 }
    mem_limit: 1g
x-inxt: { count: 2, count-max: 5, price-max: 3.5, countries: [DE, AT], bandwidth: 20, health: /health }
`,
      { MODE: 'test' },
    )
    assert.deepEqual(rest, {
      hasPrivateImages: undefined,
      secretFiles: [],
      insertedValues: ['test'],
      lostIsolation: [],
      notes: [],
      furtherEntrances: [],
      folders: new Map(),
      count: 2,
      countMax: 5,
      priceMaxInxt: 3.5,
      countries: ['DE', 'AT'],
      bytesPerS: 2_500_000,
      architecture: 'arm64',
      entrance: { port: 80, health: '/health' },
    })
    assert.partialDeepStrictEqual(services, [
      {
        name: 'web',
        source: { image: 'example/web:1' },
        entrypoint: [],
        user: '',
        workingFolder: '',
        command: ['serve', '--title', 'Hello you', 'a b'],
        environment: { GREETING: '$5', MODE: 'test' },
        processors: 0.5,
        memoryBytes: 64 * 1024 ** 2,
        temporary: ['/data'],
      },
      {
        name: 'store',
        source: { folder: './store', file: 'Containerfile' },
        entrypoint: [],
        command: [],
        environment: { SIZE: '5' },
        user: '',
        workingFolder: '',
        processors: 0.25,
        memoryBytes: 1024 ** 3,
        temporary: [],
      },
    ])
  })

  test('that asks for the machine itself is refused with all reasons', () => {
    const problems = problemsOf(`
services:
  web:
    image: a
    privileged: true
    network_mode: host
    devices: [/dev/kvm]
    cap_add: [NET_ADMIN]
    pid: host
    volumes: [/var/run/docker.sock:/docker.sock]
    ports: ["80"]
    oops: 1
`)
    const keys = problems.map(line => /^services\.web\.(\w+): /.exec(line)?.[1])
    assert.deepEqual(keys, ['privileged', 'network_mode', 'devices', 'pid', 'oops', 'volumes', 'cap_add'])
  })

  for (const [text, problem] of [
    ['services: {}', /no services/],
    ['a: [', /./],
    ['- 1', /no services/],
    ['services: { a: { ports: [80] } }', /"image" or "build" is missing/],
    ['services: { a: { image: x } }', /none publishes a port/],
    ['services: { a: { image: x, ports: ["53:53/udp"] } }', /not a TCP port/],
    ['services: { a: { image: x, ports: ["5432:5432"] } }', /none publishes a port for visitors/],
    ['services: { a: { image: x, ports: [80], env_file: a.env } }', /there is no file a.env/],
    ['services: { a: { image: x, ports: [80], dns: [192.0.2.1] } }', /dns: .*remove this key/],
    ['services: { a: { image: x, ports: [80], scale: 2 } }', /runs each service once/],
    ['services: { a: { image: x, ports: [80], secrets: [key] } }', /key needs "file"/],
    ['services: { a: { image: x, ports: [80], depends_on: [b] } }', /b does not exist/],
    [
      'services: { a: { image: x, ports: [80], links: [b] }, b: { image: y, depends_on: [a] } }',
      /a, b depend on/,
    ],
    ['services: { a: { build: { ssh: [default] }, ports: [80] } }', /build.ssh: this key is not supported/],
    [
      '{ include: [b.yaml], services: { a: { image: x, ports: [80] } } }',
      /include: this key is not supported/,
    ],
    ['services: { a: { image: x, ports: [80], mem_limit: 1k } }', /at least 8m/],
    ['services: { a: { image: x, ports: [80], cpus: much } }', /cpus/],
    ['services: { A b: { image: x, ports: [80] } }', /for the name/],
    ['services: { a: { image: "${NOT:?say which}", ports: [80] } }', /NOT is not set: say which/],
    ['{ services: { a: { image: x, ports: [80] } }, x-inxt: { count: 99, hope: 1 } }', /hope[\s\S]*1 to 16/],
  ] as const)
    test(`error: ${text}`, () => assert.match(problemsOf(text).join('\n'), problem))
})

test('a number without quotes keeps all its digits, and has the value that Compose gives it', () => {
  const address = `0x${'ab'.repeat(20)}`
  for (const [written, value] of [
    ['123456789012345678', '123456789012345678'],
    ['-1001234567890123456', '-1001234567890123456'],
    ['123456789012345678901234', '123456789012345678901234'],
    [address, address],
    ['1234e567', '1234e567'],
    ['010', '8'],
    ['"010"', '010'],
    ['089', '89'],
    ['00', '0'],
    ['1_000', '1000'],
    ['0X1f', '31'],
    ['0b11', '3'],
    ['1.10', '1.1'],
  ]) {
    const text = `services: { a: { image: x, ports: [80], environment: { N: ${written} } } }`
    assert.deepEqual(readCompose(text, {}).services[0]!.environment, { N: value }, written)
  }
})

test('named volumes are kept, and belong to one machine at a time', () => {
  const text = `
services:
  db: { image: db, ports: ["80"], volumes: ["data:/data", { type: tmpfs, target: /cache }] }
volumes: { data: }`
  const { services } = readCompose(text, {})
  assert.deepEqual(services[0]?.volumes, [{ name: 'data', path: '/data' }])
  assert.deepEqual(services[0]?.temporary, ['/cache'])
  assert.throws(() => readCompose(`${text}\nx-inxt: { count: 2 }`, {}), /one machine at a time/)
})

// The expected values are those that `docker compose config` 2 prints.
test('variables come from the shell, from .env and from env_file, in all forms', () => {
  const files = {
    '.env': [
      'STAGE=live # a comment',
      'COLOUR=red',
      'export QUOTED="a \\"b\\"\\n$STAGE \\$STAGE" # more',
      "LITERAL='$STAGE\r\nsecond line'",
      'EMPTY=',
      'HASH=a#b',
    ].join('\r\n'),
    'web.env': 'FROM_FILE=${STAGE}-1\nMODE=overridden\nREMOVED=1\nlog.level: debug\n',
  }
  const environment = [
    'MODE=${STAGE:-sandbox}',
    'COLOUR',
    'REMOVED',
    'NESTED=${UNSET:-${COLOUR}}/${EMPTY-unset}/${EMPTY:-empty}/${COLOUR:+set}/${UNSET+set}',
    'TEXT=$QUOTED|$LITERAL|$HASH|$$STAGE|5$|$UNSET',
  ]
  const web = {
    image: 'a',
    ports: [80],
    env_file: ['web.env', { path: 'none', required: false }],
    environment,
  }
  const text = JSON.stringify({ services: { web, tool: { image: 'b', profiles: ['by-hand'] } } })
  const { services, notes } = readCompose(text, { COLOUR: 'ochre' }, beside(files))
  assert.deepEqual(
    services.map(service => service.environment),
    [
      {
        FROM_FILE: 'live-1',
        MODE: 'live',
        'log.level': 'debug',
        COLOUR: 'ochre',
        NESTED: 'ochre//empty/set/',
        TEXT: 'a "b"\nlive $STAGE|$STAGE\nsecond line|a#b|$STAGE|5$|',
      },
    ],
  )
  assert.deepEqual(notes, ['the variable UNSET is not set, so it is empty'])
  assert.equal(readCompose(text, { COMPOSE_PROFILES: 'by-hand' }, beside(files)).services.length, 2)
})

test('text after a closing quote in .env stops no deployment, and is named', () => {
  const { notes } = readCompose(
    'services: { a: { image: x, ports: [80] } }',
    {},
    beside({ '.env': 'A="1" # a\nB="2";' }),
  )
  assert.deepEqual(notes, ['.env, line 2: the text after the closing quote is left out'])
})

test('every word of .env is in a value, or a line is named', async () => {
  const slip = fc.constantFrom('', '', '', ...'"\'`=:,; \t\u00a0“\\')
  const property = fc.property(slip, slip, slip, slip, (a, b, c, d) => {
    const problems: string[] = []
    const reader = new Interpolation(problem => problems.push(problem))
    const values = reader.readFile(`${a}A=${b}x${c}y${d}\r\nB="z"`, '.env', new Map())
    const [named] = [...problems, ...reader.cut]
    if (named) assert.match(named, /^\.env, line [12]/)
    else assert.match([...values].join(), /A,.*x.*y.*,B,z$/)
  })
  await fc.assert(property, { seed: 1, numRuns: 2000 })
})

test('a wrong line of .env is named without its content, and variables cannot multiply', () => {
  const text = 'services: { a: { image: x, ports: [80] } }'
  assert.deepEqual(problemsOf(text, { '.env': 'A=1\nPASSWORD="quince\n' }), [
    '.env, line 2: it must be NAME=VALUE',
  ])
  assert.match(problemsOf(text, { '.env': `A=1\n${'A=$A$A\n'.repeat(60)}` })[0]!, /insert more than/)
})

test('visitors reach the service in front, and never a database or its tool by a guess', () => {
  const portOf = (services: object): number => readCompose(JSON.stringify({ services }), {}).entrance.port
  const db = { image: 'mariadb', ports: ['3306:3306'], expose: [33_060] }
  const tool = { image: 'adminer', ports: ['80:8080'] }
  assert.equal(portOf({ db, tool, web: { image: 'wordpress', ports: [8000] } }), 8000)
  assert.throws(() => portOf({ db, tool }), /none publishes a port for visitors/)
  const admin = { image: 'dpage/pgadmin4', ports: ['5050:80'] }
  assert.equal(portOf({ db, admin }), 80)
  assert.throws(() => portOf({ db, admin, web: { image: 'web' } }), /none publishes/)
  assert.throws(
    () => portOf({ db, admin: { ...admin, environment: ['PGADMIN_CONFIG_SERVER_MODE=False'] } }),
    /none publishes/,
  )
  const api = { image: 'api', ports: ['9229:9229', '80:80'] }
  assert.equal(portOf({ api, web: { image: 'web', ports: [3000], depends_on: ['api'] } }), 3000)
})

test('a port that Docker keeps from strangers gets visitors only if the file names it', () => {
  const ingressOf = (services: object, options = {}) =>
    readCompose(JSON.stringify({ services, 'x-inxt': options }), {}).services.find(one => one.isEntrance)!
      .name
  const web = { image: 'a', ports: ['8080:8000'] }
  for (const keys of [
    { ports: ['127.0.0.1:80:8000'] },
    { ports: ['127.0.0.1::8000'] },
    { ports: ['[::1]:5555:8000'] },
    { ports: ['10.0.0.1:5555:8000'] },
    { ports: [{ host_ip: '::1', published: 5555, target: 8000 }] },
    { expose: [8000] },
  ]) {
    const admin = { image: 'a', ...keys }
    assert.equal(ingressOf({ admin: { ...admin, depends_on: ['web'] }, web }), 'web')
    assert.equal(ingressOf({ admin, web }, { port: 8000 }), 'web')
    assert.throws(() => ingressOf({ admin }), /may be private.*service: admin, port: 8000/)
    assert.equal(ingressOf({ admin, web }, { service: 'admin' }), 'admin')
  }
  for (const port of ['0.0.0.0:80:8000', '[::]:80:8000', { host_ip: '0.0.0.0', target: 8000 }])
    assert.equal(ingressOf({ web: { image: 'a', ports: [port] } }), 'web')
})

test('isolation by networks and by the labels of a proxy is reported as lost', () => {
  const lostBy = (web: object, db: object) => {
    const services = { web: { image: 'a', ports: [80], ...web }, db: { image: 'b', ...db } }
    const networks = { front: {}, back: {}, closed: { internal: true } }
    return readCompose(JSON.stringify({ services, networks }), {}).lostIsolation!.map(({ name }) => name)
  }
  assert.deepEqual(lostBy({ networks: ['front', 'back'] }, { networks: { back: null } }), [])
  assert.deepEqual(lostBy({ labels: ['traefik.enable=true'] }, {}), [])
  assert.deepEqual(lostBy({ labels: ['traefik.http.routers.a.rule=Host(`auth.example`)'] }, {}), [])
  assert.deepEqual(lostBy({}, { networks: ['back'] }), ['networks'])
  assert.deepEqual(lostBy({ networks: ['front', 'closed'] }, { networks: ['closed'] }), [
    'services.db.networks',
  ])
  for (const labels of [
    ['traefik.http.middlewares.team.basicauth.users=ann:x'],
    { 'traefik.http.routers.web.middlewares': 'authelia@docker' },
    { 'caddy.basic_auth.ann': 'x' },
  ])
    assert.deepEqual(lostBy({ labels }, {}), ['services.web.labels'])
})

test('a choice among several ingresses is noted with its services', () => {
  const read = (services: object, options = {}) =>
    readCompose(JSON.stringify({ services, 'x-inxt': options }), {})
  const web = { image: 'a', ports: ['8000:8000'] }
  const other = { image: 'a', ports: ['8001:8000'], depends_on: ['web'] }
  assert.deepEqual(read({ web, db: { image: 'b', expose: [5432] } }).notes, [])
  assert.match(
    `${read({ web, other }).notes}`,
    /^visitors reach other:8000, and not web:8000; x-inxt.service/,
  )
  assert.match(`${read({ web, runner: other }).notes}`, /^visitors reach web:8000, and not runner:8000/)
  const exposed = { image: 'a', expose: [80] }
  assert.match(
    `${read({ a: exposed, b: exposed }, { port: 80 }).notes}`,
    /^visitors reach a:80, and not b:80/,
  )
  assert.match(
    `${read({ a: exposed, b: exposed }, { port: 81 }).notes}`,
    /any service that listens at port 81/,
  )
  const several = read({ web, other }, { entrances: { api: 'other', metrics: 'web:9100' } })
  assert.deepEqual(several.furtherEntrances, [
    { name: 'api', service: 'other', port: 8000 },
    { name: 'metrics', service: 'web', port: 9100 },
  ])
  assert.deepEqual([several.notes, several.services.map(one => one.isEntrance)], [[], [true, false]])
  for (const [entrances, problem] of [
    [{ api: 'none' }, /entrances.api: the service none does not exist/],
    [{ api: 'two' }, /entrances.api: specify the port .* "two:80"/],
    [{ api: 'web:0' }, /entrances.api: specify the port/],
    [{ 'A.b': 'web' }, /entrances: it must be short names/],
    [['web'], /entrances: it must be short names/],
  ] as const)
    assert.throws(() => read({ web, two: { image: 'a', expose: [80, 81] } }, { entrances }), problem)
})

test('a service has only the limits and times that its file sets', () => {
  const read = (keys: object) =>
    readCompose(JSON.stringify({ services: { web: { image: 'a', ports: [80], ...keys } } }), {}).services[0]!
  assert.deepEqual(read({}).unlimited, ['processors', 'memoryBytes'])
  assert.deepEqual(read({ mem_limit: '1g', cpus: 0 }).unlimited, ['processors'])
  assert.deepEqual(read({ deploy: { resources: { limits: { cpus: '2' } } } }).unlimited, ['memoryBytes'])
  assert.equal(read({ restart: 'on-failure:0' }).restartsMax, undefined)
  assert.equal(
    read({ deploy: { restart_policy: { condition: 'on-failure', max_attempts: 2 } } }).restartsMax,
    2,
  )
  assert.equal(read({ healthcheck: { start_interval: '2s' } }).health.startIntervalMs, 2000)
})

test('too many services are refused in the words of the file', () => {
  const textOf = (length: number): string => {
    const services = Array.from({ length }, (_, i) => [`s${i}`, { image: 'a', ports: [80] }])
    return JSON.stringify({ services: Object.fromEntries(services) })
  }
  assert.deepEqual(problemsOf(textOf(32)), [])
  assert.match(`${problemsOf(textOf(33))}`, /^services: there are 33, and an application may have 32/)
})

test('mounts, dependencies and health checks keep their meaning', () => {
  const { services } = readCompose(
    `
services:
  web:
    build: { context: ., target: production, args: [FRUIT] }
    ports: [80]
    volumes: [./nginx.conf:/etc/nginx.conf:ro, /app/node_modules/, "files:/files:ro,z"]
    secrets: [password]
    configs: [{ source: motto, target: /etc/motto }]
    links: ["db:database"]
    depends_on: { db: { condition: service_healthy }, absent: { condition: service_started, required: false } }
    cap_drop: [ALL]
    cap_add: [CAP_CHOWN]
  db:
    image: postgres
    container_name: shop-db
    restart: unless-stopped
    healthcheck: { test: pg_isready -q, interval: 1m30s, retries: 5 }
secrets: { password: { environment: FRUIT } }
configs: { motto: { file: ./motto.txt } }`,
    { FRUIT: 'plum' },
  )
  assert.partialDeepStrictEqual(services, [
    {
      source: { target: 'production', args: { FRUIT: 'plum' } },
      volumes: [{ name: 'files', path: '/files', isReadOnly: true }],
      unnamed: ['/app/node_modules'],
      copies: [
        { from: { path: './nginx.conf' }, path: '/etc/nginx.conf', isReadOnly: true },
        { from: { text: 'plum' }, path: '/run/secrets/password' },
        { from: { path: './motto.txt' }, path: '/etc/motto' },
      ],
      waitsFor: [{ service: 'db', until: 'service_healthy' }],
    },
    {
      aliases: ['shop-db', 'database'],
      restart: 'unless-stopped',
      health: { command: ['/bin/sh', '-c', 'pg_isready -q'], intervalMs: 90_000, retries: 5 },
    },
  ])
  assert.deepEqual([services[0]!.capabilities, services[0]!.waitsFor.length], [['CHOWN'], 1])
})

describe('a file as people write it', () => {
  const web = (keys: string, options = ''): string =>
    `services:\n  web: { image: x, ports: [80], ${keys} }\nx-inxt: ${options}\n`

  test('may have variables for numbers, and any line ends', () => {
    const text = web('restart: "${RESTART}"', '{ count: "${COUNT}", count-max: "${MOST}" }')
    for (const end of ['\n', '\r\n', '\r']) {
      const files = beside({ '.env': `COUNT=2${end}MOST=3${end}RESTART=on-failure:3${end}` })
      assert.partialDeepStrictEqual(readCompose(text.replaceAll('\n', end), {}, files), {
        count: 2,
        countMax: 3,
        services: [{ restart: 'on-failure', restartsMax: 3 }],
      })
    }
  })

  test('is refused if a word would silently mean the default', () => {
    assert.match(`${problemsOf(web('restart: Always'))}`, /web.restart: it must be no, always/)
    assert.match(`${problemsOf(web('deploy: { restart_policy: { condition: all } }'))}`, /condition: it must/)
    assert.match(
      `${problemsOf(web('', '{ private-images: 1 }'))}`,
      /private-images: it must be true or false/,
    )
    assert.match(`${problemsOf(web('', '{ price-max: "" }'))}`, /price-max: it must be a number/)
    assert.match(`${problemsOf(web('', '[private-images: true]'))}`, /x-inxt: it must have keys/)
  })
})

test('pull_policy and the switches of a build reach the source of the image', () => {
  const fileWith = (keys: string) => `services: { a: { ports: [80], ${keys} } }`
  const sourceOf = (keys: string) => readCompose(fileWith(keys), {}).services[0]!.source
  for (const [policy, pull] of [
    ['always', 'always'],
    ['every_12h', 'always'],
    ['never', 'never'],
    ['missing'],
  ])
    assert.deepEqual(sourceOf(`image: x, pull_policy: ${policy}`), { image: 'x', ...(pull && { pull }) })
  assert.partialDeepStrictEqual(sourceOf('build: { pull: true, no_cache: true }'), {
    pullsBase: true,
    skipsCache: true,
  })
  assert.match(problemsOf(fileWith('image: x, pull_policy: allways'))[0]!, /pull_policy: it must be/)
})

test('keys without effect are named, at every depth', () => {
  const text = `
services:
  a:
    build: { cache_from: [x] }
    logging: { driver: none }
    ports: [{ target: 80, app_protocol: http }]
    deploy: { placement: {}, x-own: 1, resources: { limits: { pids: 5 } } }
    networks: { back: { ipv4_address: 10.0.0.2 } }
    volumes: ["data:/data:nocopy"]
  unused: { image: x, profiles: [other], labels: [a] }
networks: { back: { attachable: true, driver: bridge } }`
  assert.deepEqual(readCompose(text, {}).notes.join().replaceAll('services.a.', '').split(/[:,] /).slice(1), [
    'logging',
    'build.cache_from',
    'deploy.resources.limits.pids',
    'networks.back.ipv4_address',
    'ports.app_protocol',
    'networks.back.attachable',
    'volumes.volume.nocopy',
  ])
})

import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { Fault } from '../../base/fault.ts'
import { readCompose } from './compose-file.ts'

const problemsOf = (text: string, variables = {}): string[] => {
  try {
    readCompose(text, variables)
  } catch (error) {
    assert(error instanceof Fault, `${error}`)
    return error.message.split('\n')
  }
  return []
}

describe('a Compose file', () => {
  test('becomes an application with its limits, variables and entrance', () => {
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
      version: 1,
      count: 2,
      countMax: 5,
      priceMaxInxt: 3.5,
      countries: ['DE', 'AT'],
      bytesPerS: 2_500_000,
      architecture: 'arm64',
      entrance: { port: 80, health: '/health' },
    })
    assert.deepEqual(services, [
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
    volumes: [./data:/data, /store]
    ports: ["80"]
    oops: 1
`)
    const keys = problems.map(line => /^services\.web\.(\w+): /.exec(line)?.[1])
    const expected = ['privileged', 'network_mode', 'devices', 'cap_add', 'pid', 'oops', 'volumes', 'volumes']
    assert.deepEqual(keys, expected)
    assert.match(problems.at(-2)!, /\.\/data is a path of your machine/)
    assert.match(problems.at(-1)!, /store has no name; write data:/)
  })

  for (const [text, problem] of [
    ['services: {}', /no services/],
    ['a: [', /./],
    ['- 1', /no services/],
    ['services: { a: { ports: [80] } }', /"image" or "build" is missing/],
    ['services: { a: { image: x } }', /none publishes a port/],
    ['services: { a: { image: x, ports: [80] }, b: { image: y, expose: [80] } }', /port 80 is used twice/],
    ['services: { a: { image: x, ports: ["80-90"] } }', /not one port/],
    ['services: { a: { image: x, ports: [80], mem_limit: 1k } }', /at least 8m/],
    ['services: { a: { image: x, ports: [80], cpus: much } }', /cpus/],
    ['services: { A b: { image: x, ports: [80] } }', /for the name/],
    // biome-ignore lint/suspicious/noTemplateCurlyInString: Compose files write variables like this
    ['services: { a: { image: "${NOT:?say which}", ports: [80] } }', /NOT is not set: say which/],
    ['{ services: { a: { image: x, ports: [80] } }, x-inxt: { count: 99, hope: 1 } }', /hope[\s\S]*1 to 16/],
  ] as const)
    test(`error: ${text}`, () => assert.match(problemsOf(text).join('\n'), problem))
})

test('named volumes are kept, and belong to one machine at a time', () => {
  const text = `
services:
  db: { image: db, ports: ["80"], volumes: ["data:/data", { type: tmpfs, target: /cache }] }
volumes: { data: }`
  const { version, services } = readCompose(text, {})
  assert.equal(version, 2)
  assert.deepEqual(services[0]?.volumes, [{ name: 'data', path: '/data' }])
  assert.deepEqual(services[0]?.temporary, ['/cache'])
  assert.throws(() => readCompose(`${text}\nx-inxt: { count: 2 }`, {}), /one machine at a time/)
})

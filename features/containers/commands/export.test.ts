import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, type TestContext, test } from 'node:test'
import { parseAllDocuments } from 'yaml'
import { exportedText } from './export.ts'

const folder = await mkdtemp(join(tmpdir(), 'inxt-export-'))
after(() => rm(folder, { recursive: true }))
await mkdir(join(folder, 'site', 'empty'), { recursive: true })
await mkdir(join(folder, 'linked'))
await symlink('/etc/passwd', join(folder, 'linked', 'users'))
await writeFile(join(folder, 'site', 'run.sh'), 'file content', { mode: 0o755 })
await writeFile(join(folder, 'large'), Buffer.alloc(1024 * 1024 + 1))
await writeFile(join(folder, '.env'), 'PASSWORD=quince-3381\n')

const shop = `
services:
  web:
    image: example/web:1
    ports: ["8080:80"]
    user: "1000:50"
    command: [serve, "$$(HOME)", "yes"]
    volumes: ["./site:/www:ro"]
    secrets: [password]
    depends_on: { setup: { condition: service_completed_successfully } }
  setup: { build: ., entrypoint: [], command: [migrate] }
  db:
    image: redis
    command: [redis-server, "--requirepass=\${PASSWORD}"]
    environment: { PASSWORD:, "odd[0]": "1" }
    healthcheck: { test: "redis-cli -a \${PASSWORD} ping" }
    volumes: ["my_data:/data"]
volumes: { my_data: }
secrets: { password: { environment: PASSWORD } }`

async function exported(t: TestContext, compose: string, secrets = false) {
  const warnings = t.mock.method(process.stderr, 'write', () => true)
  await writeFile(join(folder, 'compose.yaml'), compose)
  const text = await exportedText(join(folder, 'compose.yaml'), 'shop', {
    registry: 'registry.example',
    secrets,
  })
  const all = parseAllDocuments(text, { version: '1.1' }).map(document => document.toJS())
  const objects = new Map(all.map(one => [`${one.kind}/${one.metadata.name}`, one]))
  return { objects, warned: warnings.mock.calls.map(call => call.arguments[0]).join('') }
}

test('app export prints the values of variables, and warns of that', async t => {
  const { objects, warned } = await exported(t, shop)
  const [db] = objects.get('Deployment/db').spec.template.spec.containers
  assert.deepEqual(db.env[0], { name: 'PASSWORD', value: 'quince-3381' })
  assert.match(warned, /keep it private/)
})

test('with --secrets, only the Secrets have private values', async t => {
  const { objects: all } = await exported(t, shop, true)
  const others = JSON.stringify([...all].filter(([name]) => !name.startsWith('Secret/')))
  for (const value of ['quince-3381', 'file content'])
    assert.deepEqual([others.includes(value), others.includes(btoa(value))], [false, false])
  const [db] = all.get('Deployment/db').spec.template.spec.containers
  const read = (name: string): string => {
    const { secretKeyRef } = db.env.find((one: { name: string }) => one.name === name).valueFrom
    return atob(all.get(`Secret/${secretKeyRef.name}`).data[secretKeyRef.key])
  }
  assert.deepEqual([db.args[1].slice(2, -1), 'odd[0]'].map(read), ['--requirepass=quince-3381', '1'])
  const check = db.livenessProbe.exec.command[2].match(/INXT_WORD_\d+/g).map(read)
  assert.deepEqual(check, ['/bin/sh', '-c', 'redis-cli -a quince-3381 ping'])
})

test('app export gives each service its pod, within a namespace with limits', async t => {
  const { objects } = await exported(t, shop)
  assert.equal(
    [...objects.keys()].join(' ').replace(/my-data-\w{6}/, 'my-data'),
    'Namespace/inxt-app-shop PersistentVolumeClaim/my-data ResourceQuota/application NetworkPolicy/application ' +
      'NetworkPolicy/entrance Secret/web.files Service/web Service/setup Service/db Service/shop ' +
      'Deployment/web Job/setup Deployment/db',
  )
  assert.equal(objects.get('ResourceQuota/application').spec.hard['limits.cpu'], '750m')
  assert.equal(objects.get('Deployment/db').spec.strategy.type, 'Recreate')
  const {
    containers: [web],
    volumes,
  } = objects.get('Deployment/web').spec.template.spec
  assert.deepEqual([web.image, web.args], ['docker.io/example/web:1', ['serve', '$$(HOME)', 'yes']])
  assert.deepEqual([web.securityContext.runAsUser, web.securityContext.runAsGroup], [1000, 50])
  const modes = volumes[1].secret.items.map(({ path, mode }: { path: string; mode: number }) => [path, mode])
  assert.deepEqual(modes, [
    ['run.sh', 0o555],
    ['empty/.keep', 0o444],
  ])
  assert.deepEqual(web.volumeMounts[2], {
    name: 'copy-1',
    mountPath: '/run/secrets/password',
    readOnly: true,
    subPath: 'file',
  })
  const [setup] = objects.get('Job/setup').spec.template.spec.containers
  assert.deepEqual(
    [setup.image, setup.command, setup.args],
    ['registry.example/shop-setup', ['migrate'], undefined],
  )
})

for (const [fields, expected] of [
  ['external_links: [billing]', /web.external_links: a cluster has no links/],
  ['command: redis-cli -h cache.internal', /web: a cluster has no link to cache.internal/],
  ['user: node', /web.user: a cluster needs numbers/],
  ['volumes: ["./large:/large:ro"]', /web: a cluster mounts at most 1 MiB/],
  ['volumes: ["./linked:/linked:ro"]', /web: a cluster mounts no links/],
  ['environment: { URL: "redis://my_db:6379" }', /my_db: a cluster cannot resolve the name my_db/],
] as const)
  test(`app export refuses ${fields}`, t =>
    assert.rejects(
      exported(t, `services: { my_db: { image: db }, web: { image: web, ports: [80], ${fields} } }`),
      expected,
    ))

test('a mounted file that is missing is named, with what to do', async t => {
  const compose = 'services: { web: { image: web, ports: [80], volumes: ["./logs.xml:/logs.xml:ro"] } }'
  await assert.rejects(exported(t, compose), {
    message: 'services.web: ./logs.xml cannot be packed: it does not exist',
    hint: /remove the mount/,
  })
})

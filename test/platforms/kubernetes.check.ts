// Applications in a real cluster, which one edge of a devnet offers with the shipped rights. The other edge has Podman.

import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { callEdge } from '../../base/io/edge-client.ts'
import type { NetworkEdge } from '../../client/network/network-profile.ts'
import { hostingApi } from '../../features/containers/api.ts'
import { password, writeImage } from '../e2e/container-image.ts'
import { EdgeProcess, startDevnet } from '../harness/launcher.ts'
import { reservePlace } from '../harness/place.ts'
import { inxt, inxtPath, outputOf, projectRoot, type Ran, ran, until } from '../harness/processes.ts'
import { fetchSite } from '../harness/visitor.ts'
import { enterPrivateNetwork } from '../private-network.ts'
import { helperImage, login, privateRegistry, registry, TestCluster } from './cluster.ts'

enterPrivateNetwork()

/** Both servers use port 8000. Redis starts as root, and fails its health check while it has the file /sick. */
const shop = (start: string) => `
services:
  web:
    image: docker-archive:./web.tar
    ports: ["8000"]
    tmpfs: /data
    secrets: [password]
    depends_on: { setup: { condition: service_completed_successfully } }
    stop_grace_period: 1s
    mem_limit: 32m
  setup:
    image: docker-archive:./web.tar
    command: [redis-cli, -h, db, -p, "8000", -a, "\${PASSWORD}", incr, "starts $$(PASSWORD)"]
    tmpfs: /data
    depends_on: { db: { condition: service_healthy } }
    mem_limit: 32m
  db:
    image: docker-archive:./web.tar
    command: ${start}
    environment: [PASSWORD]
    volumes: ["data:/data", "./settings:/etc/redis:ro"]
    healthcheck:
      test: "test ! -e /sick && redis-cli -p 8000 -a \${PASSWORD} ping"
      interval: 5s
      retries: 4
      start_period: 30s
    mem_limit: 64m
volumes: { data: }
secrets: { password: { environment: PASSWORD } }
x-inxt: { health: /api/hello }`

const page = (text: string, more = '') => `
services:
  web:
    image: docker-archive:./web.tar
    command: [/bin/sh, -c, "echo ${text} > /data/index.html; echo serving ${text}; exec httpd -f -p 8000 -h /data"]
    ports: ["8000"]
    tmpfs: /data
    stop_grace_period: 1s
    mem_limit: 32m
    ${more}`

const place = await reservePlace(2)
const data = join(place.folder, '.inxt')
const cluster = new TestCluster(join(place.folder, 'cluster'))
const stack = new AsyncDisposableStack()
const deadlineMs = 180_000
const account = 'system:serviceaccount:inxt:inxt-hosting'
let other: NetworkEdge
let own: NetworkEdge
let edge: EdgeProcess

function app(command: string, ...words: string[]): Promise<Ran> {
  return inxt(['app', ...command.split(' '), '--data', data, ...words])
}

async function output(running: Promise<Ran>): Promise<string> {
  return outputOf(await running)
}

async function deploy(name: string, compose: string, ...words: string[]): Promise<Ran> {
  await writeFile(join(place.folder, `${name}.yaml`), compose)
  return app('deploy', join(place.folder, `${name}.yaml`), name, ...words)
}

/** Visitors come by the edge that is not the cluster. */
async function visit(name: string, path: string): Promise<string> {
  const { status, body } = await fetchSite(other, `${name}.inxt`, path)
  return status === 200 ? body.toString().trim() : `status ${status}`
}

function count(): Promise<number> {
  return until(
    'it counts',
    deadlineMs,
    async () => Number(await visit('shop', '/cgi-bin/visits')) || undefined,
  )
}

async function keepsWrites(event: () => Promise<unknown>): Promise<void> {
  const last = await count()
  await event()
  assert.equal(await count(), last + 1)
}

async function namespacesOf(name: string): Promise<string[]> {
  const { items } = await cluster.get(`/api/v1/namespaces?labelSelector=app.kubernetes.io/name=${name}`)
  return items.map((one: { metadata: { name: string } }) => one.metadata.name)
}

async function untilLogged(name: string, pattern: RegExp): Promise<string> {
  return until(`${pattern}`, deadlineMs, async () => {
    const text = await output(app('logs', name))
    return pattern.test(text) ? text : assert.fail(text)
  })
}

async function startEdge(): Promise<void> {
  await edge.start()
  await until('both edges know the cluster', deadlineMs, async () => {
    const answers = await Promise.all(
      [own, other].map(one => callEdge(one, hostingApi.machines, { query: { engines: '1' } })),
    )
    return (
      answers.every(({ machines }) => new Set(machines.flatMap(one => one.engine ?? [])).size === 2) ||
      undefined
    )
  })
}

async function stopEdge(signal: NodeJS.Signals): Promise<void> {
  await edge.stop(signal)
}

before(async () => {
  stack.defer(() => place.remove())
  stack.defer(() => cluster.stop())
  await Promise.all([cluster.start(), writeImage(place.folder)])
  await cluster.kubectl('apply', '-f', join(projectRoot, 'deploy/kubernetes/hosting/rights.yaml'))
  const token = await cluster.kubectl('create', 'token', 'inxt-hosting', '-n', 'inxt')
  const kubeconfig = await cluster.writeKubeconfig('edge.json', token.trim())
  const devnet = stack.use(await startDevnet(place))
  ;[other, own] = [devnet.edges[0]!, devnet.edges[1]!]
  edge = EdgeProcess.adopt(data, own, {})
  await edge.stop()
  const file = join(data, 'edge-2', 'edge.json')
  const registryAuth = join(place.folder, 'registry.json')
  await writeFile(registryAuth, JSON.stringify({ auths: { [privateRegistry]: { auth: btoa(login) } } }))
  // Debian's containerd has no user namespaces.
  const hosting = {
    run: 'on',
    engine: 'kubernetes',
    kubeconfig,
    registry: `http://${privateRegistry}/apps`,
    registryAuth,
    helperImage,
    userNamespaces: 'off',
    processors: 2,
  }
  await writeFile(file, JSON.stringify({ ...JSON.parse(await readFile(file, 'utf8')), hosting }))
  stack.defer(() => stopEdge('SIGKILL'))
  await startEdge()
})
after(() => stack.disposeAsync())
for (const signal of ['SIGINT', 'SIGTERM'])
  process.once(signal, () => stack.disposeAsync().finally(() => process.exit(1)))

test('the rights of the edge suffice, and end at the namespaces of its applications', async () => {
  const folder = join(data, 'edge-2')
  const { stdout } = await inxt(['doctor', '--data', folder, '--config', join(folder, 'edge.json')])
  assert.match(stdout, new RegExp(`run in a cluster with Kubernetes v1.*as ${account}`))
  const refuses = (pattern: RegExp, words: string) =>
    assert.rejects(cluster.kubectl(`--as=${account}`, ...words.split(' ')), pattern)
  await refuses(/forbidden/, 'get pods -n kube-system')
  await refuses(
    /begin with inxt-app-/,
    `create rolebinding x -n default --clusterrole inxt-namespace --user ${account}`,
  )
  await refuses(/begin with inxt-app-/, 'delete namespace inxt --wait=false')
  await refuses(/must enforce the baseline/, 'create namespace inxt-app-open')
})

test('an application without volumes is updated without a gap, and leaves nothing', async () => {
  await output(deploy('page', page('one'), '--engine', 'kubernetes'))
  // The other edge asks for the state once a second.
  await until('it answers', deadlineMs, async () => (await visit('page', '/')) === 'one' || undefined)
  const seen = new Set<string>()
  const updating = output(deploy('page', page('two'), '--engine', 'kubernetes'))
  await until(
    'the new version answers',
    deadlineMs,
    async () => seen.add(await visit('page', `/?${Math.random()}`)).has('two') || undefined,
  )
  await updating
  assert.deepEqual([...seen], ['one', 'two'])
  await untilLogged('page', /web: serving one.*web: serving two/s)
  const named = await deploy('page', page('three', 'user: redis'), '--engine', 'kubernetes')
  assert.match(named.stderr, /services.web.user: a cluster needs numbers/)
  const sick = await deploy(
    'page',
    page('four', 'healthcheck: { test: "echo no answer; exit 1", interval: 1s, retries: 1 }'),
    '--engine',
    'kubernetes',
  )
  assert.match(sick.stderr, /the service web fails its health check/)
  await untilLogged('page', /Startup probe failed: no answer/)
  await cluster.whileSilent(async () => {
    const both =
      'the service web fails its health check; in the previous version, the cluster does not answer'
    await until('the edge notices', deadlineMs, async () => {
      const { why } = await callEdge(own, hostingApi.instance, { params: { name: 'page' } })
      return why === both || assert.fail(why)
    })
    assert.equal(await visit('page', '/?silent'), 'two')
  })
  await output(app('remove', 'page', '--yes'))
  await until(
    'its namespaces are gone',
    deadlineMs,
    async () => (await namespacesOf('page')).length === 0 || undefined,
  )
})

test('services start in order, find each other, and run commands', async () => {
  await output(deploy('shop', shop('/bin/start-redis'), '--engine', 'kubernetes'))
  assert.deepEqual([await count(), await count()], [1, 2])
  const exec = ['shop', '--service', 'db', '--']
  const redis = ['redis-cli', '-p', '8000', '-a', password]
  assert.equal(await output(app('exec', ...exec, ...redis, 'get', 'starts $(PASSWORD)')), '1\n')
  const probe = 'busybox grep CapBnd /proc/self/status; busybox ls /var/run/secrets /data; exit 7'
  const inside = await app('exec', ...exec, '/bin/sh', '-c', probe)
  assert.match(
    `${inside.code} ${inside.stdout}${inside.stderr}`,
    /^7 CapBnd:\s+0+405fb\n.*appendonly.*secrets: No such file/s,
  )
  const counting = [inxtPath, 'app', 'exec', '--data', data, '-i', ...exec, '/bin/cat']
  const piped = await ran('sh', [
    '-c',
    'head -c 30000000 /dev/zero | "$@" | wc -c',
    'sh',
    process.execPath,
    ...counting,
  ])
  assert.equal(piped.stdout, '30000000\n', piped.stderr)
  assert.match(await output(app('exec', '-t', ...exec, 'busybox', 'tty')), /^\/dev\/pts\//)
  assert.match((await app('exec', ...exec, '/missing')).stderr, /missing.*no such file/)
})

test('no write is lost by updates, a failing health check, or restarts of the edge', async t => {
  const [namespace] = await namespacesOf('shop')
  const writers = async () =>
    (
      await cluster.get(`/api/v1/namespaces/${namespace}/pods?labelSelector=app.kubernetes.io/component=db`)
    ).items.filter(
      (pod: { spec: { nodeName?: string }; status: { phase: string } }) =>
        pod.spec.nodeName && !['Succeeded', 'Failed'].includes(pod.status.phase),
    )
  const watched = new AbortController()
  t.after(() => watched.abort())
  const mostWriters = new Set<number>()
  const watching = until(
    'the updates end',
    10 * deadlineMs,
    async () => (mostWriters.add((await writers()).length) && watched.signal.aborted) || undefined,
  )
  await keepsWrites(async () => {
    const broken = await deploy('shop', shop(`[/bin/sh, -c, 'printf "cannot open "; echo my files; exit 3']`))
    assert.match(
      broken.stderr,
      /the service db exited with code 3.*db: cannot open my files.*previous version/s,
    )
  })
  await keepsWrites(() => output(deploy('shop', shop('/bin/start-redis'))))
  await keepsWrites(() =>
    cluster.kubectl('delete', 'pods', '-n', namespace!, '-l', 'app.kubernetes.io/component=db'),
  )
  watched.abort()
  await watching
  assert.deepEqual([...mostWriters].sort(), [0, 1])
  await keepsWrites(async () => {
    await until(
      'the kubelet reports the new pod',
      deadlineMs,
      async () => (await writers())[0]?.status.containerStatuses?.[0].state.running,
    )
    await output(app('exec', 'shop', '--service', 'db', '--', 'busybox', 'touch', '/sick'))
    await until(
      'the kubelet restarts it',
      deadlineMs,
      async () => (await writers())[0].status.containerStatuses[0].restartCount || undefined,
    )
  })
  await keepsWrites(async () => {
    await stopEdge('SIGTERM')
    assert.deepEqual(await writers(), [])
    await startEdge()
  })
  await keepsWrites(() => stopEdge('SIGKILL').then(startEdge))
})

test('a volume leaves the cluster and returns only by export and import', async () => {
  const archive = join(place.folder, 'data.tar')
  const move = (engine: string, ...words: string[]) =>
    deploy('shop', shop('/bin/start-redis'), '--engine', engine, ...words)
  await keepsWrites(async () => {
    assert.match(
      (await app('volume import', 'shop', 'data', join(place.folder, 'shop.yaml'), '--yes')).stderr,
      /is not an uncompressed tar archive/,
    )
    assert.match((await move('podman')).stderr, /the volumes data cannot move from kubernetes to podman/)
  })
  for (const engine of ['podman', 'kubernetes'])
    await keepsWrites(async () => {
      await output(app('volume export', 'shop', 'data', archive))
      await output(move(engine, '--drop-volumes'))
      assert.match((await inxt(['rollback', 'shop', '--data', data])).stderr, /has its volumes elsewhere/)
      await output(app('volume import', 'shop', 'data', archive, '--yes'))
    })
})

test('the backup of an import repairs an application that no longer starts', async () => {
  const broken = join(place.folder, 'broken.tar')
  // Redis needs a folder with this name.
  await writeFile(join(place.folder, 'appendonlydir'), '')
  await output(ran('tar', ['-C', place.folder, '-cf', broken, 'appendonlydir']))
  await keepsWrites(async () => {
    const { stdout, stderr } = await app('volume import', 'shop', 'data', broken, '--yes')
    assert.match(stderr, /did not start again/)
    const [backup] = /\S+replaced-volumes\S+/.exec(stdout + stderr)!
    // The edge refuses sessions while it replaces the failed instance.
    await until('the backup is imported', deadlineMs, () =>
      output(app('volume import', 'shop', 'data', backup, '--yes')),
    )
  })
})

test('a claim that has vanished is not replaced by an empty one', async () => {
  const [namespace] = await namespacesOf('shop')
  await stopEdge('SIGTERM')
  await cluster.kubectl('delete', 'pvc', 'data', '-n', namespace!)
  await startEdge()
  await until(
    'it says so',
    deadlineMs,
    async () => /has lost the volumes data/.test(await output(app('status', 'shop'))) || undefined,
  )
})

test('the objects of `app export` run without an edge', async () => {
  const file = join(place.folder, 'copy.yaml')
  await writeFile(file, shop('/bin/start-redis').replace('depends_on: { db', 'restart: on-failure\n    $&'))
  for (const service of ['web', 'setup', 'db'])
    await cluster.push(join(place.folder, 'web.tar'), `${registry}/copy-${service}`)
  const objects = await output(inxt(['app', 'export', file, 'copy', '--registry', registry, '--secrets']))
  await writeFile(file, objects.replaceAll(/docker.io\/library\/busybox\S+/g, helperImage))
  await cluster.kubectl('apply', '--validate=strict', '-f', file)
  await cluster.kubectl(
    'wait',
    '-n',
    'inxt-app-copy',
    '--for=condition=Available',
    '--timeout=180s',
    'deployments',
    '--all',
  )
  await cluster.kubectl(
    'wait',
    '-n',
    'inxt-app-copy',
    '--for=condition=Complete',
    '--timeout=180s',
    'job/setup',
  )
  const { subsets } = await cluster.get('/api/v1/namespaces/inxt-app-copy/endpoints/copy')
  const response = await fetch(
    `http://${subsets[0].addresses[0].ip}:${subsets[0].ports[0].port}/cgi-bin/visits`,
  )
  assert.equal(await response.text(), '1\n')
})

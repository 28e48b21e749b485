// The manifests of a private network in a real cluster of three nodes, through a rolling update under visitors.

import assert from 'node:assert/strict'
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { setTimeout } from 'node:timers/promises'
import { temporaryFolder } from '../harness/place.ts'
import { outputOf, ran, until } from '../harness/processes.ts'
import { resolveAt } from '../harness/visitor.ts'
import { version } from '../installation/releases.ts'
import { enterPrivateNetwork, isNetworkPrivate } from '../private-network.ts'
import { addBridge, addHost, type BridgedHost } from './bridged-hosts.ts'
import { TestCluster } from './cluster.ts'
import { DockerHost } from './docker-host.ts'
import { archiveFor } from './downloads.ts'
import { notesHost, publishNotes, visitNotes } from './notes-site.ts'

enterPrivateNetwork()

const addresses = ['10.88.0.11', '10.88.0.12', '10.88.0.13']
/** Resolvers renew a popular name shortly before it expires. */
const prefetchS = 5

/** Asks the name servers in turn, as a resolver does. */
async function lookUpNotes(): Promise<{ addresses: string[]; renewsAt: number }> {
  for (const server of addresses) {
    const answer = await resolveAt(server, notesHost, 53, 3000)
    if (answer.rcode === undefined) continue
    return { addresses: answer.addresses, renewsAt: performance.now() + 1000 * (answer.ttlS - prefetchS) }
  }
  return assert.fail('no name server answers')
}

/** Uses every address of a cached answer, and unlike a browser tries no other if one fails. Counts the outcomes. */
async function visitUntil(ended: Promise<unknown>, pathOf: (turn: number) => string) {
  const outcomes: Record<string, number> = {}
  let answer = await lookUpNotes()
  for (let turn = 0; !(await Promise.race([ended.then(() => true), setTimeout(250, false)])); turn++) {
    if (performance.now() > answer.renewsAt) answer = await lookUpNotes()
    const address = answer.addresses[turn % answer.addresses.length]!
    const outcome = await visitNotes(address, pathOf(turn)).catch((error: Error) => error.message)
    outcomes[outcome] = (outcomes[outcome] ?? 0) + 1
  }
  return outcomes
}

describe('edges in Kubernetes', () => {
  const stack = new AsyncDisposableStack()
  let folder: string
  let cluster: TestCluster
  let files: string

  const kubectl = (words: string): Promise<string> => cluster.kubectl('-n', 'inxt', ...words.split(' '))
  const rolledOut = (): Promise<string> =>
    until('the pods are ready', 900_000, () => kubectl('rollout status statefulset/edge --timeout=60s'))

  async function buildImage(): Promise<string> {
    await using building = new AsyncDisposableStack()
    addBridge('bed0', '203.0.113.254')
    const builder = new DockerHost(folder, addHost('bed0', 'builder', '203.0.113.1'))
    await builder.start(building, version)
    await builder.withArchive(archiveFor(process.arch), () => builder.run('docker compose build'))
    await builder.run(`docker tag localhost/inxt:${version} localhost/inxt:first
      docker tag localhost/inxt:${version} localhost/inxt:second
      docker save --output inxt.tar localhost/inxt:first localhost/inxt:second`)
    files = builder.project
    return join(files, 'inxt.tar')
  }

  async function prepareNode({ name, inside }: BridgedHost): Promise<void> {
    outputOf(await ran('env', [...inside, 'sysctl', 'net.ipv4.ip_unprivileged_port_start=53']))
    const profiles = join(folder, 'cluster', name, 'kubelet', 'seccomp')
    const path = join(folder, `disk-of-${name}`)
    for (const made of [profiles, path]) await mkdir(made, { recursive: true })
    await copyFile(join(files, 'seccomp.json'), join(profiles, 'inxt.json'))
    const onNode = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [name] }] }
    const spec = {
      capacity: { storage: '20Gi' },
      accessModes: ['ReadWriteOnce'],
      local: { path },
      nodeAffinity: { required: { nodeSelectorTerms: [onNode] } },
    }
    const volume = { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec }
    await writeFile(`${path}.json`, JSON.stringify(volume))
    await kubectl(`apply -f ${path}.json`)
    await kubectl(`label node ${name} inxt.network/edge=true`)
  }

  async function edit(name: string, from: string | RegExp, to: string): Promise<void> {
    const text = await readFile(join(files, name), 'utf8')
    assert.notEqual(text.replace(from, to), text)
    await writeFile(join(files, name), text.replace(from, to))
  }

  async function applyTag(tag: string): Promise<void> {
    await edit('kubernetes/kustomization.yaml', /newTag: .*/, `newTag: ${tag}`)
    await kubectl(`apply -k ${join(files, 'private-network')}`)
  }

  before(async () => {
    assert.ok(isNetworkPrivate(), 'the check needs a network namespace')
    folder = await temporaryFolder('kubernetes-edges', stack)
    const image = await buildImage()
    cluster = new TestCluster(join(folder, 'cluster'))
    stack.defer(() => cluster.stop())
    for (const host of await cluster.startWithHosts(addresses, image)) await prepareNode(host)
  })
  after(() => stack.disposeAsync())
  for (const signal of ['SIGINT', 'SIGTERM'])
    process.once(signal, () => stack.disposeAsync().finally(() => process.exit(1)))

  test('the first pod creates a network, and the others are ready once they have joined', async () => {
    const options = '--set certificates.authority=local --set admin.port=9481'
    await edit('private-network/kustomization.yaml', 'OPTIONS=', `OPTIONS=${options}`)
    await edit('private-network/kustomization.yaml', '# components:', 'components:')
    await applyTag('first')
    await until('the second pod runs', 600_000, () => kubectl('exec edge-1 -- true'))
    await assert.rejects(kubectl('wait pod/edge-1 --for=condition=Ready --timeout=0'))
    await writeFile(join(files, 'invitation'), await kubectl('exec edge-0 -- inxt network invite edge'))
    await kubectl(`create secret generic inxt-invitation --from-file ${join(files, 'invitation')}`)
    await rolledOut()
    await publishNotes(folder, await kubectl('exec edge-0 -- inxt network invite publisher'))
    assert.equal(await visitNotes(addresses[0]!, '/note?put=before'), 'stored')
    for (const address of addresses) assert.equal(await visitNotes(address, '/note?get=before'), 'stored')
  })

  test('a rolling update fails no request', async t => {
    const updated = applyTag('second').then(rolledOut)
    const [pages, reads, writes] = await Promise.all([
      visitUntil(updated, () => '/'),
      visitUntil(updated, () => '/note?get=before'),
      visitUntil(updated, turn => `/note?put=${turn}`),
    ])
    t.diagnostic(JSON.stringify({ pages, reads, writes }))
    assert.deepEqual([pages, reads, writes].map(Object.keys), [['a page'], ['stored'], ['stored']])
    const pods = await kubectl('get pods --no-headers -o custom-columns=:..image,:..restartCount')
    assert.equal(pods.match(/inxt:second.*\s0$/gm)?.length, 3, pods)
    for (let turn = 0; turn < writes['stored']!; turn++)
      assert.equal(await visitNotes(addresses[turn % 3]!, `/note?get=${turn}`), 'stored')
  })
})

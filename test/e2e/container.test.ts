// The container image is built from the release archive, and the pod of the Kubernetes manifests runs in Podman and
// joins a devnet. The manifests are customised as an operator does it, by an overlay.

import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { chmod, copyFile, cp, mkdir, mkdtemp, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { parseAllDocuments, stringify } from 'yaml'
import { edgeApi } from '../../base/api/edge.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { devnetMnemonic } from '../../registry-contract/io/deployment/anvil.ts'
import { type Devnet, startDevnet } from '../harness/launcher.ts'
import { type Place, reservePlace } from '../harness/place.ts'
import { projectRoot, ran, until } from '../harness/processes.ts'
import { withRegistries } from '../private-network.ts'
import { removeFolder } from '../remove-folder.ts'
import { toolsMissing } from '../tools.ts'
import { curlArgs } from './tools.ts'

const packages = ['podman', 'runc', '/usr/libexec/podman/catatonit', 'busybox', 'kubectl', 'curl'] as const
const skip = (process.getuid?.() !== 0 && 'needs root, for containers') || toolsMissing(...packages)

interface Resource {
  readonly kind: string
  readonly metadata: { readonly name: string }
  readonly data?: Readonly<Record<string, string>>
  // biome-ignore lint/suspicious/noExplicitAny: manifests have many forms
  readonly spec: any
}

describe('a container', { skip }, () => {
  let folder: string
  let place: Place
  let devnet: Devnet
  const podman = async (...words: string[]): Promise<string> => {
    const store = ['--root', join(folder, 'store'), '--runroot', join(folder, 'run'), '--runtime', 'runc']
    // Without the right to raise limits, Podman's own defaults fail.
    const limits = `CONTAINERS_CONF=${join(folder, 'containers.conf')}`
    const { code, stdout, stderr } = await ran('env', [limits, 'podman', ...store, ...words], {
      timeoutMs: 250_000,
    })
    assert.equal(code, 0, `podman ${words.join(' ')}: ${stderr}`)
    return stdout + stderr
  }

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'inxt-container-'))
    const limits = '[containers]\ndefault_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]\n'
    await writeFile(join(folder, 'containers.conf'), limits)
    place = await reservePlace(2)
    const [running] = await Promise.all([startDevnet(place), buildImage()])
    devnet = running
  })
  after(async () => {
    await podman('pod', 'rm', '--all', '--force')
    await devnet?.stop()
    await place.remove()
    await removeFolder(folder)
  })

  async function buildImage(): Promise<void> {
    const context = join(folder, 'context')
    await mkdir(context)
    // `npm install`, or the test of the package before, has built the program already.
    const quick = ['npm_config_ignore_scripts=true', `PATH=${await fakeGzip()}:${process.env['PATH']}`]
    const words = [...quick, 'npm', 'run', 'bundle', '--', '--out', context]
    const bundle = await ran(...withRegistries('env', words), { timeoutMs: 250_000 })
    assert.equal(bundle.code, 0, bundle.stderr)
    const archive = bundle.stdout.trim().split('\n').at(-1)!
    assert.match((await ran('tar', ['-tf', archive, '--wildcards', '*/workerd'])).stdout, /bin\/workerd/)
    await copyFile(join(projectRoot, 'deploy', 'container', 'Containerfile'), join(context, 'Containerfile'))
    const base = await packBase()
    await podman('import', '--change', 'ENV PATH=/usr/local/bin:/bin', base, 'localhost/base:latest')
    const build = [
      'build',
      '--layers=false',
      '--build-arg',
      'BASE=localhost/base:latest',
      '--build-arg',
      'PACKAGES=',
    ]
    await podman(...build, '--tag', 'localhost/inxt:latest', context)
  }

  /** The archive has 400 MB, and Podman takes one without compression as well. */
  async function fakeGzip(): Promise<string> {
    const bin = join(folder, 'bin')
    await mkdir(bin)
    await writeFile(join(bin, 'gzip'), '#!/bin/sh\nexec cat\n', { mode: 0o755 })
    return bin
  }

  /** Image registries may be out of reach, so the base is this machine's C library and a shell. */
  async function packBase(): Promise<string> {
    const root = join(folder, 'base')
    for (const path of ['bin', 'tmp', 'usr/local/bin']) await mkdir(join(root, path), { recursive: true })
    await copyFile('/bin/busybox', join(root, 'bin', 'busybox'))
    for (const name of ['sh', 'ln', 'mkdir', 'chown', 'dirname', 'readlink'])
      await symlink('busybox', join(root, 'bin', name))
    const { stdout } = await ran('ldd', [process.execPath])
    for (const [path] of stdout.matchAll(/\/\S+/g)) {
      await mkdir(join(root, dirname(path)), { recursive: true })
      await copyFile(path, join(root, path))
    }
    const archive = join(folder, 'base.tar')
    assert.equal(spawnSync('tar', ['-C', root, '-cf', archive, '.']).status, 0)
    return archive
  }

  /** The overlay of an operator: settings and wallet of one edge. */
  async function customise(address: string): Promise<Resource[]> {
    const { edges, rpc, addressesFile } = await devnet.network()
    const [{ dnsPort, httpPort, overlayPort, address: first }] = edges as [(typeof edges)[0]]
    const settings = {
      'dns.port': dnsPort,
      'http.port': httpPort,
      'overlay.port': overlayPort,
      'edge.shutdownDelayMs': 0,
      'overlay.bootstrap': `${first}:${overlayPort}`,
      'chain.rpc': rpc,
      'chain.addresses': '/etc/inxt/contracts.json',
      'chain.wallet': '/run/secrets/inxt/operator.json',
    }
    await cp(join(projectRoot, 'deploy', 'kubernetes'), join(folder, 'kubernetes'), { recursive: true })
    const overlay = join(folder, 'overlay')
    await mkdir(overlay)
    await writeFile(join(overlay, 'edge.json'), JSON.stringify(settings))
    await copyFile(addressesFile, join(overlay, 'contracts.json'))
    const wallet = JSON.stringify({ mnemonic: devnetMnemonic, account: 0 })
    await writeFile(join(overlay, 'operator.json'), wallet)
    await chmod(join(overlay, 'operator.json'), 0o600)
    const kustomization = {
      namespace: 'inxt',
      resources: ['../kubernetes'],
      configMapGenerator: [
        { name: 'inxt-edge', behavior: 'replace', files: ['edge.json', 'contracts.json'] },
      ],
      secretGenerator: [{ name: 'inxt-wallet', files: ['operator.json'] }],
    }
    await writeFile(join(overlay, 'kustomization.yaml'), stringify(kustomization))
    const { code, stdout, stderr } = await ran('kubectl', ['kustomize', overlay])
    assert.equal(code, 0, stderr)
    const resources = parseAllDocuments(stdout).map(document => document.toJS() as Resource)
    return resources.flatMap(resource => forPodman(resource, address))
  }

  test('runs as an edge of a network, from the image and the manifests', async () => {
    const [first] = (await devnet.network()).edges
    const address = first!.address.replace(/\d+$/, '200')
    const resources = await customise(address)
    const kinds = resources.map(({ kind }) => kind).sort()
    assert.deepEqual(kinds, ['ConfigMap', 'ConfigMap', 'Namespace', 'PersistentVolumeClaim', 'Pod'])
    const manifest = join(folder, 'pod.yaml')
    await writeFile(manifest, resources.map(resource => stringify(resource)).join('---\n'))
    await podman('play', 'kube', manifest)
    const edge = { ...first!, address }
    const logs = () => podman('logs', 'edge-edge')
    const serving = until('the edge in the container serves', 180_000, async () => {
      const status = await callEdge(edge, edgeApi.status)
      return status.serving.includes(address) ? status : undefined
    })
    const status = await serving.catch(async cause => {
      throw new Error(await logs(), { cause })
    })
    assert.equal(status.address, address)
    const { stdout } = await ran('curl', curlArgs(edge, 'welcome.inxt', '/'))
    assert.match(stdout, /<html/)
    await podman('pod', 'stop', '--time', '30', 'edge')
    assert.match(await podman('ps', '--all', '--format', '{{.Status}}'), /Exited \(0\)/)
  })
})

/** Podman 4 knows neither StatefulSets nor the address of a node, and does not decode secrets. */
function forPodman(resource: Resource, address: string): Resource[] {
  const { data = {}, kind, metadata, spec } = resource
  if (kind === 'Secret') {
    const decoded = Object.entries(data).map(([name, text]) => [name, Buffer.from(text, 'base64').toString()])
    return [{ ...resource, kind: 'ConfigMap', data: Object.fromEntries(decoded) }]
  }
  if (kind !== 'StatefulSet') return [resource]
  const { template, volumeClaimTemplates } = spec
  const claims = volumeClaimTemplates as Resource[]
  const [{ env: _, args, ...container }] = template.spec.containers
  const words = args.map((word: string) => word.replace('$(NODE_ADDRESS)', address))
  const volumes = claims.map(({ metadata: { name } }) => ({
    name,
    persistentVolumeClaim: { claimName: name },
  }))
  const pod = {
    ...template.spec,
    containers: [{ ...container, args: words }],
    volumes: [...template.spec.volumes.map(withoutSecret), ...volumes],
  }
  return [
    ...claims.map(claim => ({ ...claim, apiVersion: 'v1', kind: 'PersistentVolumeClaim' })),
    { apiVersion: 'v1', kind: 'Pod', metadata, spec: pod } as Resource,
  ]
}

function withoutSecret({ secret, ...volume }: { secret?: { secretName: string } }): object {
  return secret === undefined ? volume : { ...volume, configMap: { name: secret.secretName } }
}

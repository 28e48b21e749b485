// A Kubernetes cluster in the network namespace of a check: etcd, the control plane, and nodes with a kubelet and
// containerd. It has no kube-proxy, and its network plugin enforces no policies.

import assert from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { generateKeyPairSync, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, openSync, readdirSync, rmdirSync } from 'node:fs'
import { copyFile, mkdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { imageArchitecture } from '../../features/containers/service/placement.ts'
import { outputOf, ran, until } from '../harness/processes.ts'
import { addBridge, addHost, type BridgedHost } from './bridged-hosts.ts'
import { clusterPrograms } from './downloads.ts'

export const registry = '127.0.0.1:5000'
export const privateRegistry = '127.0.0.1:5001'
export const login = 'edge:secret'
const hashedLogin = 'edge:$2b$04$NogeKGysIYimDPoBtyIC1.j.X/tOp2fLe62RY2QsuKKvgmxORk0ai'
export const helperImage = `${registry}/busybox:1`
const nodeAddress = '10.88.0.1'
const server = `https://${nodeAddress}:6443`
const controlGroup = `inxt-cluster-${process.pid}`
const hierarchies = existsSync('/sys/fs/cgroup/cgroup.procs')
  ? ['/sys/fs/cgroup']
  : readdirSync('/sys/fs/cgroup').map(name => join('/sys/fs/cgroup', name))

/**
 * The node has its own processes and mounts, which all end with the shell. The kubelet would change parameters of the
 * machine's kernel, so it sees files that have the values that it wants.
 */
const nodeScript = `set -e
name=$1; address=$2; shift 2; cd $name
for folder in /run /var/lib /var/log; do mount -t tmpfs tmpfs $folder; done
for pair in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \\
  kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  file=$(mktemp -p /run); echo \${pair#*=} > $file; mount --bind $file /proc/sys/\${pair%=*}
done
mount --make-rshared /
containerd --config containerd.toml > containerd.log 2>&1 &
until test -S /run/containerd/containerd.sock; do sleep 0.2; done
for image; do ctr --namespace k8s.io images import "$image"; done
"$0" --config kubelet.json --kubeconfig ../admin.json --root-dir "$PWD/kubelet" --cert-dir "$PWD/kubelet-keys" \\
  --hostname-override $name --node-ip $address &
wait`

export class TestCluster {
  readonly #folder: string
  readonly #token = randomUUID()
  readonly #children = new Set<ChildProcess>()

  constructor(folder: string) {
    this.#folder = folder
  }

  /** Starts one node, with CoreDNS, volumes and two registries. */
  async start(): Promise<void> {
    await this.#prepare()
    await Promise.all([this.#startControlPlane(), this.#startRegistry()])
    await this.#startNode({ name: 'node', address: nodeAddress, inside: [] }, [])
    await this.#write(
      'Corefile',
      `.:53 {\nbind ${nodeAddress}\nkubernetes cluster.local {\nkubeconfig admin.json admin.json\n}\n}\n`,
    )
    this.#run('coredns')
    const volumes = Array.from({ length: 6 }, (_, i) => ({
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: `disk-${i}` },
      spec: {
        capacity: { storage: '1Gi' },
        accessModes: ['ReadWriteOnce'],
        hostPath: { path: this.#file(`disk-${i}`), type: 'DirectoryOrCreate' },
      },
    }))
    await this.#write('volumes.json', { apiVersion: 'v1', kind: 'List', items: volumes })
    await this.kubectl('apply', '-f', this.#file('volumes.json'))
    await this.#awaitNodes(1)
  }

  /** Starts a node at each address of 10.88.0.0/24, for pods on its own network with this image. */
  async startWithHosts(addresses: readonly string[], imageArchive: string): Promise<BridgedHost[]> {
    await this.#prepare()
    await this.#startControlPlane()
    const hosts = addresses.map((address, i) => addHost('cni0', `node-${i}`, address))
    for (const host of hosts) await this.#startNode(host, [this.#file('busybox.tar'), imageArchive])
    await this.#awaitNodes(hosts.length)
    return hosts
  }

  async kubectl(...words: string[]): Promise<string> {
    const own = ['--kubeconfig', this.#file('admin.json'), '--cache-dir', this.#file('cache')]
    return outputOf(await ran(join(clusterPrograms, 'kubectl'), [...own, ...words]))
  }

  /** Returns JSON as a value, and other responses as text. */
  // biome-ignore lint/suspicious/noExplicitAny: objects of the API have many forms
  async get(path: string): Promise<any> {
    const words = ['-fsS', '--cacert', this.#file('keys/apiserver.crt'), '--oauth2-bearer', this.#token]
    const { code, stdout, stderr } = await ran('curl', [...words, server + path])
    assert.equal(code, 0, stderr)
    return stdout.startsWith('{') ? JSON.parse(stdout) : stdout
  }

  /** Returns the path of the file. */
  async writeKubeconfig(name: string, token: string): Promise<string> {
    await this.#write(name, {
      apiVersion: 'v1',
      kind: 'Config',
      clusters: [{ name, cluster: { server, 'certificate-authority': this.#file('keys/apiserver.crt') } }],
      users: [{ name, user: { token } }],
      contexts: [{ name, context: { cluster: name, user: name } }],
      'current-context': name,
    })
    return this.#file(name)
  }

  /** The API server answers nothing during `action`. */
  async whileSilent(action: () => Promise<void>): Promise<void> {
    const child = [...this.#children].find(({ spawnfile }) => spawnfile === 'kube-apiserver')!
    child.kill('SIGSTOP')
    await action().finally(() => child.kill('SIGCONT'))
  }

  async stop(): Promise<void> {
    for (const child of [...this.#children].reverse()) if (child.kill('SIGKILL')) await once(child, 'exit')
    const remove = (group: string): void => {
      for (const entry of readdirSync(group, { withFileTypes: true }))
        if (entry.isDirectory()) remove(join(group, entry.name))
      rmdirSync(group)
    }
    await until('the control groups are empty', 60_000, async () => {
      for (const root of hierarchies)
        if (existsSync(join(root, controlGroup))) remove(join(root, controlGroup))
      return true
    })
  }

  #file(name: string): string {
    return join(this.#folder, name)
  }

  #write(name: string, content: string | object): Promise<void> {
    return writeFile(this.#file(name), typeof content === 'string' ? content : JSON.stringify(content))
  }

  #run(program: string, ...words: string[]): void {
    const log = openSync(this.#file(`${program}.log`), 'a')
    const env = { PATH: `${clusterPrograms}:${process.env['PATH']}` }
    this.#children.add(spawn(program, words, { cwd: this.#folder, stdio: ['ignore', log, log], env }))
  }

  async #prepare(): Promise<void> {
    await mkdir(this.#file('cni'), { recursive: true })
    addBridge('cni0', nodeAddress)
    await this.#packHelperImage()
  }

  async #awaitNodes(count: number): Promise<void> {
    await until('the nodes are ready', count * 180_000, async () => {
      const nodes: { spec: { taints?: unknown } }[] = (await this.get('/api/v1/nodes')).items
      return nodes.filter(({ spec }) => spec.taints === undefined).length === count || undefined
    })
  }

  async #startControlPlane(): Promise<void> {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    await this.#write('accounts.pem', `${privateKey.export({ type: 'sec1', format: 'pem' })}`)
    await this.#write('tokens.csv', `${this.#token},admin,admin,system:masters\n`)
    await this.writeKubeconfig('admin.json', this.#token)
    this.#run('etcd', '--data-dir=etcd')
    this.#run(
      'kube-apiserver',
      '--etcd-servers=http://127.0.0.1:2379',
      '--cert-dir=keys',
      `--bind-address=${nodeAddress}`,
      `--advertise-address=${nodeAddress}`,
      '--service-cluster-ip-range=10.96.0.0/24',
      '--token-auth-file=tokens.csv',
      '--authorization-mode=RBAC',
      `--service-account-issuer=${server}`,
      '--service-account-key-file=accounts.pem',
      '--service-account-signing-key-file=accounts.pem',
      '--kubelet-preferred-address-types=InternalIP',
    )
    await until('the API server answers', 240_000, () => this.get('/readyz'))
    const common = ['--kubeconfig=admin.json', '--leader-elect=false', '--secure-port=0']
    this.#run('kube-controller-manager', ...common, '--service-account-private-key-file=accounts.pem')
    this.#run('kube-scheduler', ...common)
  }

  async #startRegistry(): Promise<void> {
    await this.#write('logins', `${hashedLogin}\n`)
    for (const addr of [registry, privateRegistry]) {
      const auth = addr === registry ? undefined : { htpasswd: { realm: 'images', path: 'logins' } }
      const storage = { filesystem: { rootdirectory: this.#file(`registry-${addr}`) } }
      await this.#write(`${addr}.yaml`, { version: '0.1', storage, http: { addr }, auth })
      this.#run('docker-registry', 'serve', `${addr}.yaml`)
    }
    await until('the registry answers', 60_000, () => fetch(`http://${registry}/v2/`))
    await this.push(this.#file('busybox.tar'), helperImage)
  }

  /** The image of BusyBox also holds the namespaces of pods. */
  async #packHelperImage(): Promise<void> {
    await mkdir(this.#file('busybox/bin'), { recursive: true })
    await copyFile('/bin/busybox', this.#file('busybox/bin/busybox'))
    for (const name of execFileSync('/bin/busybox', ['--list'], { encoding: 'utf8' }).trim().split('\n'))
      if (name !== 'busybox') await symlink('busybox', this.#file(`busybox/bin/${name}`))
    const run = (program: string, ...words: string[]) =>
      execFileSync(program, words, { cwd: this.#folder, encoding: 'utf8' })
    run('tar', '-C', 'busybox', '-cf', 'layer.tar', '.')
    await this.#write('config.json', {
      architecture: imageArchitecture(process.arch),
      os: 'linux',
      config: { Cmd: ['/bin/sleep', '86400'] },
      rootfs: { type: 'layers', diff_ids: [`sha256:${run('sha256sum', 'layer.tar').slice(0, 64)}`] },
    })
    await this.#write('manifest.json', [
      { Config: 'config.json', RepoTags: [helperImage], Layers: ['layer.tar'] },
    ])
    run('tar', '-cf', 'busybox.tar', 'manifest.json', 'config.json', 'layer.tar')
  }

  async push(archive: string, image: string): Promise<void> {
    const words = ['copy', '--dest-tls-verify=false', `docker-archive:${archive}`, `docker://${image}`]
    const { code, stderr } = await ran('skopeo', words)
    assert.equal(code, 0, stderr)
  }

  async #startNode({ name, address, inside }: BridgedHost, images: readonly string[]): Promise<void> {
    const group = join(controlGroup, name)
    await mkdir(this.#file(name))
    await this.#write('cni/bridge.conflist', {
      cniVersion: '0.4.0',
      name: 'pods',
      plugins: [
        {
          type: 'bridge',
          bridge: 'cni0',
          ipam: { type: 'host-local', subnet: `${nodeAddress.slice(0, -1)}0/24` },
        },
      ],
    })
    await this.#write(
      `${name}/containerd.toml`,
      `version = 2
root = "${this.#file(`${name}/containerd`)}"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "${helperImage}"
restrict_oom_score_adj = true
disable_apparmor = true
cni = { bin_dir = "/usr/lib/cni", conf_dir = "${this.#file('cni')}" }
`,
    )
    await this.#write(`${name}/kubelet.json`, {
      apiVersion: 'kubelet.config.k8s.io/v1beta1',
      kind: 'KubeletConfiguration',
      address,
      authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
      authorization: { mode: 'AlwaysAllow' },
      cgroupRoot: `/${group}`,
      clusterDNS: [nodeAddress],
      clusterDomain: 'cluster.local',
      resolvConf: '',
      failSwapOn: false,
      failCgroupV1: false,
      oomScoreAdj: 0,
      makeIPTablesUtilChains: false,
      evictionHard: { 'nodefs.available': '0%' },
      imageGCHighThresholdPercent: 100,
      volumePluginDir: this.#file('plugins'),
    })
    for (const root of hierarchies) await mkdir(join(root, group), { recursive: true })
    // A new group of this kind has no processors and no memory.
    for (const file of ['cpuset.cpus', 'cpuset.mems'])
      if (existsSync(`/sys/fs/cgroup/cpuset/${file}`))
        for (const made of [controlGroup, group])
          await writeFile(
            `/sys/fs/cgroup/cpuset/${made}/${file}`,
            await readFile(`/sys/fs/cgroup/cpuset/${file}`),
          )
    const own = ['unshare', '--mount', '--pid', '--fork', '--mount-proc', '--kill-child']
    const script = ['sh', '-c', nodeScript, join(clusterPrograms, 'kubelet'), name, address, ...images]
    const [program, ...words] = [...inside, ...own, ...script]
    this.#run(program!, ...words)
  }
}

// Two empty machines with systemd and sshd, and the playbook that manages them. Their only link ends in the network
// namespace of the test.

import assert from 'node:assert/strict'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { temporaryFolder } from '../harness/place.ts'
import { projectRoot, ran } from '../harness/processes.ts'
import { bootMachine, type Machine } from '../platforms/container.ts'
import { onHost, timeoutMs } from './empty-system.ts'
import { gateway, ip } from './guest.ts'

export interface Host {
  readonly name: string
  readonly address: string
  readonly machine: Machine
}

export interface Played {
  readonly code: number
  /** Number of changes on each host that the play has reached. */
  readonly changes: Record<string, number>
  readonly text: string
}

export interface Fleet {
  /** The machines see this folder as /shared. */
  readonly shared: string
  readonly hosts: readonly [Host, Host]
  /** `checkout` has the role. */
  play(archive: string, words?: readonly string[], checkout?: string): Promise<Played>
  /** Like `play`, but fails with the output unless the playbook succeeds. */
  apply: Fleet['play']
}

export const addressOf = (number: number): string => `198.51.100.${number + 1}`

export const createBridge = (): Promise<void> =>
  ip(`link add br0 up type bridge; address add ${gateway}/24 dev br0`)

/** `variablesOf` returns the role's variables for host 1 or 2. */
export async function bootFleet(
  variablesOf: (number: number) => object,
  stack: AsyncDisposableStack,
): Promise<Fleet> {
  const folder = await temporaryFolder('ansible', stack)
  const shared = join(folder, 'shared')
  await mkdir(shared)
  await onHost('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', join(shared, 'key')])
  const hosts = [await bootHost(1, folder, stack), await bootHost(2, folder, stack)] as const
  const inventory = join(folder, 'inventory.json')
  const entries = hosts.map(({ name, address }, index) => [
    name,
    { ansible_host: address, ...variablesOf(index + 1) },
  ])
  const vars = {
    ansible_user: 'root',
    ansible_ssh_private_key_file: join(shared, 'key'),
    ansible_ssh_common_args: '-F /dev/null -o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null',
    ansible_control_path_dir: join(folder, 'connections'),
    // The default would compress the archives again.
    ansible_ssh_args: '-o ControlMaster=auto -o ControlPersist=60s',
    ansible_python_interpreter: '/usr/bin/python3',
    // The machines have the programs of this one, and no apt.
    inxt_packages: [],
  }
  await writeFile(inventory, JSON.stringify({ edges: { hosts: Object.fromEntries(entries), vars } }))
  const play: Fleet['play'] = async (archive, words = [], checkout = projectRoot) => {
    const settings = ['ANSIBLE_PIPELINING=1', 'ANSIBLE_NOCOLOR=1', `ANSIBLE_HOME=${folder}/ansible`]
    const playbook = join(checkout, 'deploy/ansible/playbooks/edges.yml')
    const command = ['ansible-playbook', '-i', inventory, '-e', `inxt_archive=${archive}`, ...words, playbook]
    const { code, stdout, stderr } = await ran('env', [...settings, ...command], { timeoutMs })
    const recap = [...stdout.matchAll(/^(edge\d) +: ok=\d+ +changed=(\d+)/gm)]
    const changes = Object.fromEntries(recap.map(([, name, count]) => [name, Number(count)]))
    return { code, changes, text: stdout + stderr }
  }
  const apply: Fleet['play'] = async (...args) => {
    const played = await play(...args)
    assert.equal(played.code, 0, played.text.slice(-8000))
    return played
  }
  return { shared, hosts, play, apply }
}

async function bootHost(number: number, folder: string, stack: AsyncDisposableStack): Promise<Host> {
  const name = `edge${number}`
  const address = addressOf(number)
  await ip(`netns add ${name}; link add ${name} up master br0 type veth peer name eth0 netns ${name}`)
  stack.defer(() => ip(`link delete ${name}; netns delete ${name}; neighbour flush dev br0`))
  await ip(`-n ${name} address add ${address}/24 dev eth0; -n ${name} link set eth0 up`)
  // The dry run of releases up to 0.7.0 needs the right to set up a network namespace.
  const options = { hasContainers: true, network: name }
  const machine = stack.use(await bootMachine(join(folder, name), join(folder, 'shared'), options))
  const sshd = [
    '/usr/sbin/sshd -D -f /dev/null -h /shared/key',
    '-o AuthorizedKeysFile=/shared/key.pub -o StrictModes=no -o "Subsystem=sftp internal-sftp"',
  ]
  // Nobody reads the console, so the status lines of a slow shutdown would block systemd. This signal turns them off.
  await machine.run('env kill -s RTMIN+21 1')
  // sshd refuses a locked account.
  await machine.run(`id sshd || useradd --system sshd; usermod -p '*' root; mkdir -p /run/sshd
    systemd-run ${sshd.join(' ')}
    timeout 60 sh -c 'until ss -ltn | grep -q ":22 "; do sleep 0.2; done'`)
  return { name, address, machine }
}

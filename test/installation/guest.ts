// A Debian 13 with its own kernel, cgroup v2 and AppArmor, which QEMU emulates. Its only link ends in the network
// namespace of the test, so apt installs from its cache.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { typedLine } from '../../base/io/shell.ts'
import { type Ran, ran, until } from '../harness/processes.ts'
import { bootMachine } from '../platforms/container.ts'
import { onHost, runInSystem, shellVariables, timeoutMs } from './empty-system.ts'

export const guestAddress = '198.51.100.2'
const gateway = '198.51.100.1'
const installed =
  'linux-image-cloud-amd64 systemd-sysv udev dbus apparmor openssh-server iproute2 procps ca-certificates'
/** Packages that the Debian package, the set-up and the test install later. */
const cached = 'bubblewrap redis-tools podman runc catatonit nftables btrfs-progs e2fsprogs ufw firewalld'

export interface Guest extends AsyncDisposable {
  /** Runs a shell command as root in /srv. */
  attempt(command: string): Promise<Ran>
  /** Returns the output, and fails with the journal if the command does. */
  run(command: string): Promise<string>
  reboot(): Promise<void>
}

/** Makes an empty system bootable, and creates its link. */
export async function prepareGuest(root: string): Promise<void> {
  await onHost('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', `${root}.key`])
  await runInSystem(
    root,
    `apt-get install ${installed}
    for names in ${cached} '${cached}'; do apt-get install --download-only $names; done
    systemctl enable systemd-networkd
    systemctl mask apt-daily.timer apt-daily-upgrade.timer
    rm /usr/sbin/policy-rc.d
    mkdir -p ~/.ssh`,
  )
  const files = {
    // btrfs-progs would rebuild the image, which takes minutes under emulation.
    'etc/initramfs-tools/update-initramfs.conf': 'update_initramfs=no\n',
    'etc/hostname': 'guest\n',
    'etc/hosts': '127.0.0.1 localhost guest\n',
    'etc/resolv.conf': `nameserver ${gateway}\n`,
    'etc/systemd/network/en.network': `[Match]\nName=en*\n[Network]\nAddress=${guestAddress}/24\nGateway=${gateway}\n`,
    'root/.ssh/authorized_keys': await readFile(`${root}.key.pub`),
  }
  for (const [path, content] of Object.entries(files)) await writeFile(join(root, path), content)
  await onHost('mke2fs', ['-q', '-t', 'ext4', '-d', root, `${root}.img`, '40G'])
  await ip(`link add br0 up type bridge; address add ${gateway}/24 dev br0`)
  await ip('tuntap add tap0 mode tap; link set tap0 master br0 up')
}

async function ip(lines: string): Promise<void> {
  for (const line of lines.split('; ')) await onHost('ip', line.split(' '))
}

const inShell = (command: string): string =>
  typedLine(['env', '-i', ...shellVariables, 'sh', '-ec', `cd /srv; ${command}`])

async function succeed(attempt: Guest['attempt'], command: string): Promise<string> {
  const { code, stdout, stderr } = await attempt(command)
  if (code === 0) return stdout.trim()
  const journal = await attempt('journalctl -n 40 -o cat -u "inxt-*"')
  assert.fail(`${command}\n${stdout}${stderr}\n${journal.stdout}`)
}

/** Boots a copy of the system on the kernel of this machine: at full speed, but without AppArmor. */
export async function bootContainer(root: string): Promise<Guest> {
  const copy = await mkdtemp(`${root}-`)
  await onHost('cp', ['-aT', root, copy])
  const forKernel = ['sysctl', 'udevd', 'udev-trigger', 'binfmt', 'modules-load'].map(
    name => `systemd-${name}`,
  )
  await onHost('systemctl', [
    '--root',
    copy,
    'mask',
    'apparmor',
    'systemd-networkd',
    'systemd-networkd-wait-online',
    ...forKernel,
  ])
  await ip('netns add guest; link add veth0 up master br0 type veth peer name eth0 netns guest')
  await ip(`-n guest address add ${guestAddress}/24 dev eth0; -n guest link set eth0 up`)
  await ip(`-n guest route add default via ${gateway}; neighbour flush dev br0`)
  const boot = () =>
    bootMachine(copy, join(copy, 'srv'), { hasContainers: true, hasOwnUsr: true, network: 'guest' })
  let machine = await boot()
  const attempt: Guest['attempt'] = command => machine.attempt(inShell(command), { timeoutMs })
  return {
    attempt,
    run: command => succeed(attempt, command),
    async reboot() {
      await machine.shutDown()
      machine = await boot()
    },
    async [Symbol.asyncDispose]() {
      await machine.shutDown()
      await ip('link delete veth0; netns delete guest; neighbour flush dev br0')
    },
  }
}

/** Boots a guest from the prepared disk. Only one runs at a time. */
export async function bootGuest(root: string): Promise<Guest> {
  const [disk, log] = [`${root}.img`, `${root}.log`]
  const options = {
    accel: 'tcg',
    cpu: 'Nehalem',
    smp: '2',
    m: '3072',
    display: 'none',
    serial: `file:${log}`,
    kernel: join(root, 'vmlinuz'),
    initrd: join(root, 'initrd.img'),
    append: 'root=/dev/vda rw console=ttyS0 mitigations=off',
    drive: `file=${disk},format=raw,if=virtio,snapshot=on`,
    nic: 'tap,ifname=tap0,script=no,downscript=no,model=virtio-net-pci',
  }
  const words = Object.entries(options).flatMap(([name, value]) => [`-${name}`, value])
  const child = spawn('qemu-system-x86_64', words, { stdio: ['ignore', 'ignore', 'inherit'] })
  await once(child, 'spawn')
  const ended = once(child, 'exit')
  const ssh = [
    'BatchMode=yes',
    'IdentityAgent=none',
    'ConnectTimeout=60',
    'ServerAliveInterval=30',
    'LogLevel=ERROR',
    'StrictHostKeyChecking=accept-new',
    `UserKnownHostsFile=${root}.hosts`,
    `IdentityFile=${root}.key`,
  ].flatMap(option => ['-o', option])
  const attempt: Guest['attempt'] = command =>
    ran('ssh', ['-n', '-F', 'none', ...ssh, `root@${guestAddress}`, inShell(command)], { timeoutMs })
  let bootId = ''
  const awaitBoot = async (): Promise<void> => {
    bootId = await until('the guest has booted', 900_000, async () => {
      const { code, stdout } = await attempt('cat /proc/sys/kernel/random/boot_id')
      return code === 0 && stdout !== bootId ? stdout : undefined
    }).catch(async error => {
      child.kill('SIGKILL')
      assert.fail(`${error}\n${(await readFile(log, 'utf8')).slice(-3000)}`)
    })
  }
  await awaitBoot()
  return {
    attempt,
    run: command => succeed(attempt, command),
    reboot: () => attempt('systemctl reboot').then(awaitBoot),
    async [Symbol.asyncDispose]() {
      child.kill('SIGKILL')
      await ended
    },
  }
}

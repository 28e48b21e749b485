// A guest with its own kernel, cgroup v2 and AppArmor. QEMU emulates its processors where KVM is missing.

import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFile, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ran, until } from '../harness/processes.ts'
import { onHost, runInSystem, timeoutMs } from './empty-system.ts'
import { configureForBoot, type Guest, gateway, guestAddress, inShell, ip, succeed } from './guest.ts'

async function createDisk(root: string, disk: string): Promise<void> {
  await runInSystem(
    root,
    `apt-get install linux-image-cloud-amd64 udev apparmor openssh-server
    systemctl enable systemd-networkd
    mkdir -p ~/.ssh`,
  )
  await configureForBoot(root)
  await writeFile(
    join(root, 'etc/systemd/network/en.network'),
    `[Match]\nName=en*\n[Network]\nAddress=${guestAddress}/24\nGateway=${gateway}\n`,
  )
  await onHost('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', `${root}.key`])
  await copyFile(`${root}.key.pub`, join(root, 'root/.ssh/authorized_keys'))
  await onHost('mke2fs', ['-q', '-t', 'ext4', '-d', root, disk, '40G'])
}

export async function bootVirtualMachine(root: string): Promise<Guest> {
  const [disk, log] = [`${root}.img`, `${root}.log`]
  await createDisk(root, disk)
  await ip('tuntap add tap0 mode tap; link set tap0 master br0 up')
  const options = {
    machine: 'accel=kvm:tcg',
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

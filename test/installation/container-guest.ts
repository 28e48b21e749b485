// A guest on the kernel of this machine: at full speed, but without AppArmor.

import { mkdtemp } from 'node:fs/promises'
import { join } from 'node:path'
import { bootMachine } from '../platforms/container.ts'
import { onHost, timeoutMs } from './empty-system.ts'
import { configureForBoot, type Guest, gateway, guestAddress, inShell, ip, succeed } from './guest.ts'

/** Boots a copy of the system. Only one runs at a time. */
export async function bootContainer(root: string): Promise<Guest> {
  const copy = await mkdtemp(`${root}-`)
  await onHost('cp', ['-aT', root, copy])
  await configureForBoot(copy)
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

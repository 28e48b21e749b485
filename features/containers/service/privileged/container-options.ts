// Turns the definition of a service into the options of `podman create`.

import { readFileSync } from 'node:fs'
import { grantedCapabilities } from '../sealed-services.ts'
import type { ContainerDefinition } from './container-operations.ts'
import { tmpfsOption } from './container-tmpfs.ts'

/** The runtime chooses these paths and names itself. */
export interface Placement {
  readonly pod: string
  readonly container: string
  readonly sharesLoopback: boolean
  readonly logFile: string
  /** Folder with `hosts` and `resolv.conf`. */
  readonly networkFolder: string
  /** Control group of the containers without a memory limit. */
  readonly sharedGroup: string
  /** File with the variables that fit on one line. */
  readonly variablesFile: string
  /** Holds the name of Podman's secret for each other variable. */
  readonly secrets: ReadonlyMap<string, string>
  readonly mounts: readonly { readonly source: string; readonly path: string; readonly isReadOnly: boolean }[]
}

/** As in Docker, every user may listen at any port. */
export const lowPortsOption = '--sysctl=net.ipv4.ip_unprivileged_port_start=0'
/** Lets queries for 127.0.0.11 leave the loopback interface (outgoing-rules.ts). */
const resolverOption = '--sysctl=net.ipv4.conf.all.route_localnet=1'
/** A container answers ARP only for the addresses of eth0, and announces a new MAC address (container-network.ts). */
const arpOptions = ['ignore=1', 'announce=2', 'notify=1'].map(one => `--sysctl=net.ipv4.conf.all.arp_${one}`)
const switchOptions = { read_only: '--read-only', init: '--init', tty: '--tty', stdin_open: '--interactive' }
/** Podman reads files of variables with Go's bufio.Scanner, which refuses lines of 64 KiB. */
const lineBytesMax = 60_000

export function fitsOnLine(value: string): boolean {
  return !/[\r\n]/.test(value) && Buffer.byteLength(value) <= lineBytesMax
}

/**
 * Variables pass through files. Every user of the machine can read a command line, and in Podman's own environment a
 * variable such as LD_PRELOAD would act as root.
 */
export function createOptions(definition: ContainerDefinition, place: Placement): string[] {
  const { entrypoint, user, workingFolder, memoryBytes, processors, stopSignal } = definition
  return [
    `--pod=${place.pod}`,
    `--name=${place.container}`,
    `--hostname=${definition.hostName}`,
    ...(place.sharesLoopback
      ? []
      : ['--network=none', '--no-hosts', lowPortsOption, resolverOption, ...arpOptions]),
    '--pull=never',
    // Podman gives what --cap-add names to every user. Its defaults (container-podman.ts) go to root only.
    ...grantedCapabilities
      .filter(name => !definition.capabilities.includes(name))
      .map(name => `--cap-drop=${name}`),
    '--security-opt=no-new-privileges',
    ...definition.switches.map(name => switchOptions[name]),
    // The publisher has made volumes of the image's own. Podman's would not be copied.
    '--image-volume=ignore',
    '--no-healthcheck',
    // Otherwise a command such as /sbin/init would get other mounts, and writable control groups.
    '--systemd=false',
    ...(memoryBytes === undefined
      ? [`--cgroup-parent=/${place.sharedGroup}`]
      : [`--memory=${memoryBytes}`, `--memory-swap=${memoryBytes}`]),
    ...(processors === undefined ? [] : [`--cpus=${processors}`]),
    // If the whole machine runs out of memory, the kernel ends a container before the edge.
    '--oom-score-adj=500',
    `--shm-size=${definition.sharedMemoryBytes}`,
    `--pids-limit=${processesMax()}`,
    ...(stopSignal === '' ? [] : [`--stop-signal=${stopSignal}`]),
    '--http-proxy=false',
    '--log-driver=k8s-file',
    '--log-opt=max-size=8mb',
    `--log-opt=path=${place.logFile}`,
    `--env-file=${place.variablesFile}`,
    ...[...place.secrets].map(([key, secret]) => `--secret=${secret},type=env,target=${key}`),
    ...['hosts', 'resolv.conf']
      .filter(name => !place.mounts.some(({ path }) => path === `/etc/${name}`))
      .map(name => `--volume=${place.networkFolder}/${name}:/etc/${name}:ro`),
    ...definition.temporary.map(path => tmpfsOption(path, definition.tmpfsOptions)),
    ...place.mounts.map(
      ({ source, path, isReadOnly }) => `--volume=${source}:${path}:nodev,nosuid${isReadOnly ? ',ro' : ''}`,
    ),
    ...(user === '' ? [] : [`--user=${user}`]),
    ...(workingFolder === '' ? [] : [`--workdir=${workingFolder}`]),
    ...(entrypoint.length === 0 ? [] : [`--entrypoint=${JSON.stringify(entrypoint)}`]),
    definition.imageId,
    ...definition.command,
  ]
}

/** A service may have an eighth of the processes and threads of the machine, so that a fork bomb leaves the rest. */
function processesMax(): number {
  const limits = ['pid_max', 'threads-max'].map(name =>
    Number(readFileSync(`/proc/sys/kernel/${name}`, 'utf8')),
  )
  return Math.max(1024, Math.floor(Math.min(...limits) / 8))
}

// The sandbox of a function process: bubblewrap with workerd in it.
//
// The process sees six libraries, the runtime, its own code, the number of processors and one folder with two Unix
// sockets. It has no network, no capabilities, no other processes, no devices but /dev/urandom, and not all system
// calls. workerd says itself that it is no hardened sandbox, so each owner's code has a process of its own in here.

import { Fault, withoutFault } from '../../../../base/fault.ts'
import { findProgram, installPackage } from '../../../../base/io/optional-packages.ts'
import { thisPlatform } from '../../../../base/io/platform.ts'
import {
  launchSandbox,
  librariesOf,
  type Sandboxed,
  tryNamespaces,
} from '../../../../services/io/bubblewrap.ts'
import { systemCallFilter } from '../../../../services/system-call-filter.ts'

export interface Sandbox {
  /** Starts workerd, which reports its events on descriptor 3. */
  launch(input: SandboxInput): Sandboxed
}

interface SandboxInput {
  readonly codeFolder: string
  readonly socketFolder: string
  /** The configuration of workerd, which contains the site's secrets. */
  readonly config: Uint8Array
}

/**
 * The memory allocator of workerd has a cache for each CPU core, which takes a fifth less CPU time for a request
 * than one for each thread. It needs the number of processors, and a feature of the kernel (rseq) that the C library
 * would take for itself. Outside of a sandbox, workerd starts itself again with this variable.
 */
const processors = '/sys/devices/system/cpu/possible'
const allocatorVariables = { GLIBC_TUNABLES: 'glibc.pthread.rseq=0' }
export const systemsHint = 'See "Supported systems" in docs/installation.md.'

/** Fault function/unavailable with the reason if this machine cannot run functions. */
export async function openSandbox(): Promise<Sandbox> {
  if (!thisPlatform.hasSandbox)
    throw unavailable('the function sandbox needs Linux', 'Run this edge on Linux.')
  const binary = requireRuntime()
  if (systemCallFilter(process.arch) === undefined)
    throw unavailable(`functions do not run on ${process.arch}`, 'Use a machine with x64 or arm64.')
  const finding = librariesOf(binary).catch(() => {
    throw unavailable('workerd does not run on this machine', systemsHint)
  })
  const [libraries] = await Promise.all([finding, tryNamespaces('function/unavailable')])
  return {
    launch: ({ codeFolder, socketFolder, config }) =>
      launchSandbox({
        command: ['/workerd', 'serve', '--control-fd=3', '/config.capnp'],
        mounts: [
          ...libraries,
          { access: 'read', from: binary, to: '/workerd' },
          { access: 'device', from: '/dev/urandom', to: '/dev/urandom' },
          { access: 'readIfPresent', from: processors, to: processors },
          { access: 'read', from: codeFolder, to: '/code' },
          { access: 'write', from: socketFolder, to: '/run' },
        ],
        variables: allocatorVariables,
        file: { path: '/config.capnp', content: config },
        stdin: 'ignore',
        hasControlPipe: true,
        // Ctrl-C would end background work.
        isDetached: true,
      }),
  }
}

/** Returns undefined if functions must run without a sandbox here. Fault function/unavailable without the runtime. */
export async function openSandboxIfPossible(): Promise<Sandbox | undefined> {
  requireRuntime()
  return openSandbox().catch(withoutFault)
}

let hasInstallationFailed = false

/** Installs workerd for an edge, unless it is there. Fault tool/missing. */
export async function installRuntime(): Promise<void> {
  await installPackage('workerd').catch(error => {
    hasInstallationFailed = true
    throw error
  })
}

/** Returns the path of workerd. Fault function/unavailable. */
export function requireRuntime(): string {
  const binary = findProgram('workerd')
  if (binary !== undefined) return binary
  // Visitors see this text, and npm's reason may contain paths of the machine.
  if (hasInstallationFailed)
    throw unavailable(
      'workerd is not installed, because its installation with npm failed',
      "The edge's log has the reason. Its operator can fix the cause and restart the edge, or copy the " +
        'package from another machine, as docs/operating/restarts.md describes.',
    )
  throw unavailable(
    'workerd is not installed',
    'An edge installs it with npm when a function is first called. The release archive contains it.',
  )
}

function unavailable(what: string, hint: string): Fault {
  return new Fault('function/unavailable', what, { hint })
}

// The pod of one service, with the Secrets that hold its variables and files.

import type { V1Container } from '@kubernetes/client-node/dist/gen/models/V1Container.js'
import type { V1PodSpec } from '@kubernetes/client-node/dist/gen/models/V1PodSpec.js'
import type { V1Probe } from '@kubernetes/client-node/dist/gen/models/V1Probe.js'
import type { V1Volume } from '@kubernetes/client-node/dist/gen/models/V1Volume.js'
import type { V1VolumeMount } from '@kubernetes/client-node/dist/gen/models/V1VolumeMount.js'
import type { FullService, HealthCheck } from '../sealed-services.ts'
import { type ClusterPlan, idsOf } from './cluster-plan.ts'
import { idOf } from './object-names.ts'

/** Subfolder of a claim that holds the data, because databases refuse a folder that contains `lost+found`. */
export const dataFolder = 'data'
export const registrySecret = 'registry'
const startPeriodS = 2
const checkPeriodSMin = 5
/** An edge that shuts down waits for its pods. */
const stopSMax = 25

/**
 * Gives a new volume the files and the owner of its folder in the image, as Docker does. The arguments are pairs of a
 * claim and that folder. $0 names the draft, because two services may fill one volume at once. `old` is left if an
 * import was interrupted.
 */
const fillScript = `set -e; b=/inxt/bin/busybox
while $b test $# -gt 0; do
  cd "$1"
  if $b test ! -d ${dataFolder}; then
    if $b test -d old; then $b mv old "$0"
    elif $b test -d "$2"; then $b rm -rf "$0"; $b cp -a "$2/." "$0"
    else $b mkdir -p "$0"; fi
    $b mv -nT "$0" ${dataFolder} || $b test -d ${dataFolder}
  fi
  shift 2
done`

/** Returns the time allowed for a service to pass its first health check. */
export function firstCheckMs({ startMs, retries, intervalMs }: HealthCheck): number {
  return startMs + Math.max(1, retries) * Math.max(1000 * checkPeriodSMin, intervalMs)
}

/** The kubelet replaces `$(NAME)` and `$$` in commands and variables. */
function escaped(word: string): string {
  return word.replaceAll('$', () => '$$')
}

/** Isolates a pod from the cluster's API, other nodes' programs and the node's users. */
export function confinedPod(plan: ClusterPlan): Omit<V1PodSpec, 'containers'> {
  return {
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    securityContext: { seccompProfile: { type: 'RuntimeDefault' } },
    ...(plan.hasUserNamespaces && { hostUsers: false }),
    ...(plan.architecture !== undefined && { nodeSelector: { 'kubernetes.io/arch': plan.architecture } }),
    ...(plan.registryAuth !== undefined && { imagePullSecrets: [{ name: registrySecret }] }),
  }
}

/** Returns a container that may read and write the files of all users. It has the resources of `service`. */
export function fileContainer(
  { processors, memoryBytes }: Pick<FullService, 'processors' | 'memoryBytes'>,
  container: V1Container,
): V1Container {
  const capabilities = { drop: ['ALL'], add: ['CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID'] }
  return {
    ...container,
    resources: { limits: { cpu: cpuAmount(processors), memory: `${memoryBytes}` } },
    securityContext: { runAsUser: 0, allowPrivilegeEscalation: false, capabilities },
  }
}

export function cpuAmount(processors: number): string {
  return `${Math.ceil(1000 * processors - 1e-6)}m`
}

export class ServicePod {
  /** Holds the data of each Secret in base64, by the name of the Secret. */
  readonly secrets = new Map<string, Record<string, string>>()
  readonly spec: V1PodSpec
  readonly #plan: ClusterPlan
  readonly #service: FullService
  readonly #variables: NonNullable<V1Container['env']> = []
  readonly #volumes = new Map<string, V1Volume>()

  constructor(plan: ClusterPlan, service: FullService) {
    this.#plan = plan
    this.#service = service
    for (const [name, value] of Object.entries(service.environment)) this.#addVariable(name, value)
    const container = this.#container()
    const initContainers = this.#initContainers()
    this.spec = {
      ...confinedPod(plan),
      hostname: idOf(service.hostName),
      terminationGracePeriodSeconds: Math.min(stopSMax, Math.ceil(service.stopMs / 1000) || 1),
      // The first process of the pod then reaps orphans, as Docker's init does.
      ...(service.switches.includes('init') && { shareProcessNamespace: true }),
      ...(initContainers.length > 0 && { initContainers }),
      containers: [container],
      volumes: [...this.#volumes.values()],
    }
  }

  #container(): V1Container {
    const { name, image, entrypoint, command, workingFolder, processors, memoryBytes, switches } =
      this.#service
    const wordsOf = (words: readonly string[]): string[] =>
      words.map(word => (this.#plan.isPrivate(word) ? `$(${this.#addWord(word)})` : escaped(word)))
    const [program, args] = entrypoint[0] === '' ? [command, []] : [entrypoint, command]
    const [runAsUser, runAsGroup] = idsOf(this.#service)
    const writtenBytes = Math.floor(this.#plan.volumeBytes / this.#plan.services.length)
    return {
      name: idOf(name),
      image,
      ...(program.length > 0 && { command: wordsOf(program) }),
      ...(args.length > 0 && { args: wordsOf(args) }),
      ...(workingFolder !== '' && { workingDir: workingFolder }),
      ...(switches.includes('tty') && { tty: true }),
      ...(switches.includes('stdin_open') && { stdin: true }),
      ...this.#probes(),
      env: this.#variables,
      resources: {
        limits: {
          cpu: cpuAmount(processors),
          memory: `${memoryBytes}`,
          'ephemeral-storage': `${writtenBytes}`,
        },
        requests: { 'ephemeral-storage': '1Mi' },
      },
      securityContext: {
        ...(runAsUser !== undefined && { runAsUser }),
        ...(runAsGroup !== undefined && { runAsGroup }),
        allowPrivilegeEscalation: false,
        readOnlyRootFilesystem: switches.includes('read_only'),
        capabilities: { drop: ['ALL'], add: [...this.#service.capabilities] },
      },
      volumeMounts: this.#mounts(),
    }
  }

  #probes(): Pick<V1Container, 'startupProbe' | 'livenessProbe' | 'readinessProbe'> {
    const { entrance, services } = this.#plan
    const { health, isEntrance } = this.#service
    const { port, health: path } = entrance
    const httpGet = { port, path, httpHeaders: [{ name: 'Host', value: 'localhost' }] }
    const readinessProbe: V1Probe = { periodSeconds: checkPeriodSMin, timeoutSeconds: 3 }
    if (path === '') readinessProbe.tcpSocket = { port }
    else readinessProbe.httpGet = httpGet
    const isOnlyIngress = isEntrance && services.filter(one => one.isEntrance).length === 1
    const probes = isOnlyIngress ? { readinessProbe } : {}
    if (health === undefined) return probes
    const exec = { command: this.#checkCommand(health.command) }
    const timeoutSeconds = Math.ceil(health.timeoutMs / 1000) || 30
    // An edge names the failed check before the kubelet ends the container.
    const startTries = Math.ceil(firstCheckMs(health) / 1000 / startPeriodS) + 5
    const periodSeconds = Math.max(checkPeriodSMin, Math.ceil(health.intervalMs / 1000))
    return {
      ...probes,
      startupProbe: { exec, timeoutSeconds, periodSeconds: startPeriodS, failureThreshold: startTries },
      livenessProbe: { exec, timeoutSeconds, periodSeconds, failureThreshold: Math.max(1, health.retries) },
    }
  }

  /** The kubelet puts no value of a Secret into a probe, so a shell does. */
  #checkCommand(words: readonly string[]): string[] {
    if (!words.some(this.#plan.isPrivate)) return words.map(escaped)
    return ['/bin/sh', '-c', `exec ${words.map(word => `"$${this.#addWord(word)}"`).join(' ')}`]
  }

  #mounts(): V1VolumeMount[] {
    const { temporary, tmpfsOptions = [], sharedMemoryBytes, volumes = [], copies } = this.#service
    const shared = { medium: 'Memory', sizeLimit: `${sharedMemoryBytes}` }
    const mounts: V1VolumeMount[] = [
      { name: this.#addVolume({ name: 'shared-memory', emptyDir: shared }), mountPath: '/dev/shm' },
      ...temporary.map((mountPath, i) => {
        const { sizeBytes } = tmpfsOptions.find(({ path }) => path === mountPath) ?? {}
        const emptyDir = { medium: 'Memory', ...(sizeBytes && { sizeLimit: `${sizeBytes}` }) }
        return { name: this.#addVolume({ name: `temporary-${i}`, emptyDir }), mountPath }
      }),
      ...volumes.map(({ name, path, isReadOnly = false }) => ({
        name: this.#addClaim(name),
        mountPath: path,
        subPath: dataFolder,
        readOnly: isReadOnly,
      })),
      ...copies.map(copy => this.#copyMount(copy)),
    ]
    return [...new Map(mounts.map(mount => [mount.mountPath, mount])).values()]
  }

  #copyMount({ entry, path: mountPath }: FullService['copies'][number]): V1VolumeMount {
    const files = this.#plan.copies.get(entry) ?? []
    const secretName = `${idOf(this.#service.name)}.files`
    const items = files.map(({ path, bytes, isExecutable }, i) => {
      this.#addSecret(secretName, `${entry}-${i}`, bytes)
      return { key: `${entry}-${i}`, path: path || 'file', mode: isExecutable ? 0o555 : 0o444 }
    })
    const name = this.#addVolume({ name: `copy-${entry}`, secret: { secretName, items } })
    return { name, mountPath, readOnly: true, ...(files[0]?.path === '' && { subPath: 'file' }) }
  }

  /** An image may have no shell, so BusyBox is copied into the pod first. */
  #initContainers(): V1Container[] {
    const { volumes = [], image } = this.#service
    const claims = [...new Map(volumes.map(({ name, path }) => [this.#addClaim(name), path]))]
    if (claims.length === 0) return []
    const tools = { name: this.#addVolume({ name: 'tools', emptyDir: {} }), mountPath: '/inxt/bin' }
    const pairs = claims.flatMap(([name, path]) => [`/inxt/${name}`, path])
    return [
      {
        name: 'inxt-copy-busybox',
        image: this.#plan.helperImage,
        command: ['/bin/busybox', 'cp', '/bin/busybox', tools.mountPath],
        volumeMounts: [tools],
      },
      {
        name: 'inxt-fill-volumes',
        image,
        command: [
          `${tools.mountPath}/busybox`,
          'sh',
          '-c',
          fillScript,
          `new-${idOf(this.#service.name)}`,
          ...pairs,
        ],
        volumeMounts: [tools, ...claims.map(([name]) => ({ name, mountPath: `/inxt/${name}` }))],
      },
    ].map(container => fileContainer(this.#service, container))
  }

  #addClaim(volume: string): string {
    const claimName = idOf(volume)
    return this.#addVolume({ name: `data-${claimName}`, persistentVolumeClaim: { claimName } })
  }

  #addVolume(volume: V1Volume): string {
    this.#volumes.set(volume.name, volume)
    return volume.name
  }

  /** Returns the name of a new variable with this value. */
  #addWord(word: string): string {
    const name = `INXT_WORD_${this.#variables.length}`
    this.#addVariable(name, word)
    return name
  }

  #addVariable(name: string, value: string): void {
    if (this.#plan.hasPlainVariables) return void this.#variables.push({ name, value: escaped(value) })
    const secret = `${idOf(this.#service.name)}.variables`
    const key = /^[\w.-]+$/.test(name) ? name : `-${this.#variables.length}`
    this.#addSecret(secret, key, Buffer.from(value))
    this.#variables.push({ name, valueFrom: { secretKeyRef: { name: secret, key } } })
  }

  #addSecret(name: string, key: string, bytes: Uint8Array): void {
    this.secrets.set(name, { ...this.secrets.get(name), [key]: Buffer.from(bytes).toString('base64') })
  }
}

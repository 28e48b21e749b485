// The same application as plain manifests for a Kubernetes or OpenShift cluster.
//
// They satisfy the "restricted" level of the Pod Security Standards. No user is named, because OpenShift assigns its
// own; an image that needs root does not start there.

import { Fault } from '../../base/fault.ts'
import { volumesOf } from './application.ts'
import type { ComposeApplication } from './compose/compose-file.ts'
import { volumeNameFor } from './compose/compose-mounts.ts'

type Service = ComposeApplication['services'][number]

/** These folders are writable in a cluster too. */
const temporary = ['/tmp', '/run', '/var/tmp']

/** Returns a Deployment and a Service. A built image must be in the cluster's registry as `registry/NAME-SERVICE`. */
export function manifestsOf(
  name: string,
  application: ComposeApplication,
  registry: string,
): readonly object[] {
  const { count, entrance } = application
  const services = application.services.map(service => ({
    ...service,
    volumes: [
      ...service.volumes,
      ...service.unnamed.map(path => ({ name: volumeNameFor(`${service.name} ${path}`), path })),
    ],
  }))
  const copied = services.flatMap(({ name, copies }) => copies.map(({ path }) => `${path} of ${name}`))
  if (copied.length > 0)
    throw new Fault('config/invalid', `files, secrets and configs are not exported: ${copied.join(', ')}`, {
      hint: 'Remove them from a copy of the Compose file, and mount a ConfigMap or a Secret in the manifests.',
    })
  const ports = services.flatMap(service => [...new Set(service.ports.map(({ port }) => port))])
  const double = ports.find((port, i) => ports.indexOf(port) < i)
  if (double !== undefined)
    throw new Fault(
      'config/invalid',
      `port ${double} is used twice, and the services of a pod share one address`,
    )
  const labels = { 'app.kubernetes.io/name': name }
  const folders = [...new Set([...temporary, ...services.flatMap(service => service.temporary)])]
  const volumes = folders.map((_, i) => ({ name: `temporary-${i}`, emptyDir: { medium: 'Memory' } }))
  const volumeMounts = folders.map((mountPath, i) => ({ name: `temporary-${i}`, mountPath }))
  const kept = volumesOf({ services })
  const containers = services.map(service => ({
    ...containerOf(service, imageOf(name, service, registry)),
    volumeMounts: [
      ...volumeMounts,
      ...service.volumes.map(volume => ({
        name: `data-${idOf(volume.name)}`,
        mountPath: volume.path,
      })),
    ],
  }))
  const claims = kept.map(volume => ({
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: `${name}-${idOf(volume)}`, labels },
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  }))
  const spec = {
    automountServiceAccountToken: false,
    // Services find each other by their names, as in a Compose file.
    hostAliases: [
      { ip: '127.0.0.1', hostnames: services.flatMap(({ name, aliases }) => [name, ...aliases]) },
    ],
    securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
    containers,
    volumes: [
      ...volumes,
      ...kept.map(volume => ({
        name: `data-${idOf(volume)}`,
        persistentVolumeClaim: { claimName: `${name}-${idOf(volume)}` },
      })),
    ],
  }
  return [
    ...claims,
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name, labels },
      spec: {
        replicas: count,
        // Two pods must not write one volume.
        ...(kept.length > 0 && { strategy: { type: 'Recreate' } }),
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec },
      },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name, labels },
      spec: { selector: labels, ports: [{ port: 80, targetPort: entrance.port }] },
    },
  ]
}

/** Kubernetes allows fewer characters. */
function idOf(name: string): string {
  return name.replace(/[_.]/g, '-')
}

function imageOf(name: string, { name: service, source }: Service, registry: string): string {
  return 'image' in source && !source.image.includes(':./') ? source.image : `${registry}/${name}-${service}`
}

function containerOf(service: Service, image: string): object {
  const { name, entrypoint, command, environment, workingFolder, processors, memoryBytes } = service
  const amounts = { cpu: `${Math.round(1000 * processors)}m`, memory: `${memoryBytes}` }
  return {
    name: idOf(name),
    image,
    ...(entrypoint.length > 0 && { command: entrypoint }),
    ...(command.length > 0 && { args: command }),
    ...(workingFolder !== '' && { workingDir: workingFolder }),
    env: Object.entries(environment).map(([key, value]) => ({ name: key, value })),
    ...(service.health.command?.length && { readinessProbe: { exec: { command: service.health.command } } }),
    resources: { limits: amounts, requests: amounts },
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
    },
  }
}

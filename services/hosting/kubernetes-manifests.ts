// The same application as plain manifests for a Kubernetes or OpenShift cluster.
//
// They satisfy the "restricted" level of the Pod Security Standards. No user is named, because OpenShift assigns its
// own; an image that needs root does not start there.

import { volumesOf } from './application.ts'
import type { ComposeApplication } from './compose-file.ts'

type Service = ComposeApplication['services'][number]

/** These folders are writable in a cluster too. */
const temporary = ['/tmp', '/run', '/var/tmp']

/** Returns a Deployment and a Service. A built image must be in the cluster's registry as `registry/NAME-SERVICE`. */
export function manifestsOf(
  name: string,
  application: ComposeApplication,
  registry: string,
): readonly object[] {
  const { count, entrance, services } = application
  const labels = { 'app.kubernetes.io/name': name }
  const folders = [...new Set([...temporary, ...services.flatMap(service => service.temporary)])]
  const volumes = folders.map((_, i) => ({ name: `temporary-${i}`, emptyDir: { medium: 'Memory' } }))
  const volumeMounts = folders.map((mountPath, i) => ({ name: `temporary-${i}`, mountPath }))
  const kept = volumesOf(application)
  const containers = services.map(service => ({
    ...containerOf(service, imageOf(name, service, registry)),
    volumeMounts: [
      ...volumeMounts,
      ...(service.volumes ?? []).map(volume => ({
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
    hostAliases: [{ ip: '127.0.0.1', hostnames: services.map(service => service.name) }],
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
      spec: { replicas: count, selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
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
    resources: { limits: amounts, requests: amounts },
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
    },
  }
}

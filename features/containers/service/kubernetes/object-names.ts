// The names and labels of an application's objects in a cluster, which allows fewer characters than Compose does.

import { createHash } from 'node:crypto'

/** The admission policy in deploy/kubernetes/hosting/ confines an edge to these namespaces. */
export const namespacePrefix = 'inxt-app-'

export const labelNames = {
  application: 'app.kubernetes.io/name',
  service: 'app.kubernetes.io/component',
  entrance: 'inxt.network/entrance',
  /** Pods with this label run on one node, because they share a volume. */
  sharing: 'inxt.network/shares-volumes',
  /** Names the edge that owns a namespace. */
  machine: 'inxt.network/machine',
  /** A namespace with this label has volume claims, and outlives its pods. */
  data: 'inxt.network/has-data',
} as const

export function shortHash(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 12)
}

/** Whether the name is valid for a Service (RFC 1035). */
export function isDnsLabel(name: string): boolean {
  return /^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$/.test(name)
}

/** Returns a DNS label of at most 48 characters. The hash keeps `my_db` apart from `my-db`. */
export function idOf(name: string): string {
  if (isDnsLabel(name) && name.length <= 48) return name
  const words = name.toLowerCase().match(/[a-z][a-z0-9]*/g) ?? ['x']
  return `${words.join('-').slice(0, 40)}-${shortHash(name).slice(0, 6)}`
}

/** `key` tells the namespaces of one application apart. */
export function namespaceOf(application: string, key: string): string {
  return `${namespacePrefix}${application.slice(0, 40)}-${shortHash(key)}`
}

// Finds the further ingresses of an application: by the target of a rule, and among the sockets of its instance.

import { createHash } from 'node:crypto'

/** A target is `NAME` or `INGRESS.NAME`. */
export function splitTarget(target: string): { readonly name: string; readonly ingress: string } {
  const at = target.lastIndexOf('.')
  return { name: target.slice(at + 1), ingress: target.slice(0, Math.max(0, at)) }
}

/** `socket` is that of the main ingress, whose name is empty. The path of a socket may have only 107 bytes. */
export function ingressSocket(socket: string, ingress: string): string {
  if (ingress === '') return socket
  return `${socket}.${createHash('sha256').update(ingress).digest('base64url').slice(0, 6)}`
}

// Starts nginx on a host, with a certificate of its own.

import { outputOf, ran, type Started } from '../../test/harness/processes.ts'
import type { Host, World } from './world.ts'

/** The certificate is `<name>.crt` in the folder of the host, and is valid for `<name>.example.org`. */
export async function startNginx(world: World, host: Host, name: string, http: string): Promise<Started> {
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    kind => `${kind}_temp_path ${name}-${kind};`,
  )
  const config = await world.write(
    host,
    `${name}.conf`,
    `user root; daemon off; pid ${name}.pid; events {}
http {
  access_log off; ${temporary.join(' ')}
  ssl_protocols TLSv1.2 TLSv1.3; ssl_certificate ${name}.crt; ssl_certificate_key ${name}.key;
  ${http}
}`,
  )
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', `${name}.key`]
  const subject = ['-subj', `/CN=${name}`, '-addext', `subjectAltName=DNS:${name}.example.org`]
  outputOf(
    await ran('openssl', ['req', '-x509', ...key, ...subject, '-out', `${name}.crt`], { cwd: host.folder }),
  )
  return world.start(host, 'nginx', '-p', host.folder, '-e', 'stderr', '-c', config)
}

// Whether this process runs in a container, which has other paths and remedies than a server.

/** The volume of the image in deploy/container. */
export const containerData = '/var/lib/inxt'

/** That image and Podman set the variable. `/.dockerenv` also exists on machines that were made from an image. */
export function isInContainer(): boolean {
  return Boolean(process.env['container'])
}

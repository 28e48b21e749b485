// Parts of the shell scripts that change a web server.

import { quote } from 'shlex'

export interface Script {
  readonly text: string
  readonly warnings: readonly string[]
}

/** What a web server must know of the edge behind it. */
export interface EdgeBehind {
  readonly httpPort: number
  /** 0 without HTTPS. */
  readonly tlsPort: number
  readonly suffix: string | undefined
  readonly hasIpv6: boolean
}

export function writing(file: string, text: string): string {
  return `cat >${quote(file)} <<'END'\n${text}\nEND`
}

// A static site generator that was found in a folder.

/** What makes a generator build for the root of a given host. */
export interface AddressOverride {
  /** Options of the generator's command, with their values. */
  readonly options?: Readonly<Record<string, string>>
  readonly variables?: Readonly<Record<string, string>>
  /** Configuration files that exist only during the build, by path. */
  readonly files?: Readonly<Record<string, string>>
}

/** All paths are relative to the folder in which the generator was found. */
export interface Generator {
  readonly id: string
  readonly name: string
  /** File that identified the generator. */
  readonly evidence: string
  /** Build command of a project without a script for it. */
  readonly command: string
  /** Matches a command that builds with this generator. */
  readonly invocation: RegExp
  readonly output: string
  /** Options that name another output, unless they are the usual ones, and the site's folder in that output. */
  readonly outputOption?: { readonly names: readonly string[]; readonly subfolder?: string }
  /** Subfolder with the pages, in which `inxt` may be run too. */
  readonly sources?: string | undefined
  /** Folders of the configured themes. */
  readonly themes?: readonly string[]
  /** URL or path for which the project is configured, if that can be read without running its code. */
  readonly address?: string | undefined
  /** Whether the generator is told the host, so that a build for a preview differs from the live one. */
  readonly takesHost: boolean
  readonly needsNodePackages: boolean
  /** How to install the generator and its plugins; undefined for those from npm. */
  readonly installHint?: string
  /** `origin` has no final slash. With `keepsPath`, a host's rules may depend on the configured base path. */
  override(origin: string, keepsPath: boolean): AddressOverride | Promise<AddressOverride>
}

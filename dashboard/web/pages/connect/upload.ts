// The responses of /v1/imports, and the request that uploads files.
import type * as api from 'weir/api'
import { at } from '../../base.js'

// The server's limits. It would refuse the files too, but only after receiving them.
const MAX_FILES = 20
const MAX_BYTES = 2 ** 30

/** Uploads files. It uses XMLHttpRequest because fetch doesn't report an upload's progress. */
export const send = (files: File[], onProgress: (share: number) => void, signal: AbortSignal) =>
  new Promise<api.ImportUpload>((resolve, reject) => {
    if (files.length > MAX_FILES || files.reduce((sum, file) => sum + file.size, 0) > MAX_BYTES)
      throw new Error(`You can upload up to ${MAX_FILES} files and 1 GiB at once. For more, run weir import.`)
    const form = new FormData()
    for (const file of files) form.append('file', file)
    const request = new XMLHttpRequest()
    request.open('POST', at('/v1/imports'))
    request.responseType = 'json'
    request.upload.onprogress = e => onProgress(e.loaded / (e.total || 1))
    request.onerror = () =>
      reject(new Error('The upload was interrupted. Check the connection, and choose files rather than folders.'))
    request.onload = () => {
      if (request.status === 202) return resolve(request.response)
      const proxy =
        request.status === 413
          ? 'A proxy refused the files as too large. Raise its limit, or run weir import.'
          : `The server responded with status ${request.status}.`
      reject(new Error(request.response?.detail ?? proxy))
    }
    signal.onabort = () => request.abort()
    request.send(form)
  })

openapi: 3.0.3
info:
  title: Cachalot HTTP API
  version: "1"
  description: |
    Distributed locks with fencing tokens, through a Cachalot agent.

    The agent serves this API on its Unix socket, and over TLS with a client
    certificate on its `--clients` port. The socket's user or the certificate
    identifies the caller, and the agent's access rules apply. OpenAPI 3.0
    cannot describe either form of authentication.

    A POST body is one JSON object in UTF-8, whatever its Content-Type. Unknown
    and repeated fields are refused. Responses may gain fields. The agent is more
    lenient than these schemas: it takes a field that is null as absent, and a token
    as an exact JSON integer too.

    Keys, owners and values may hold any bytes. Bytes that are not UTF-8 go in
    the field of the same name with the suffix `_base64`, which takes precedence;
    in a response, the plain field then has an escaped form for display. A query
    may also percent-encode them. Limits on their length count bytes.
servers:
  - url: https://{agent}
    description: The agent's `--clients` port. On the Unix socket, use http and any host name.
    variables:
      agent:
        default: localhost
        description: HOST:PORT
security: []
tags:
  - name: locks
    description: Acquire, keep and release locks.
  - name: queries
    description: Read locks and the cluster.
paths:
  /v1/stream:
    get:
      operationId: openStream
      tags: [locks]
      summary: Carry any number of requests on one connection
      description: |
        After the response 101, both sides send lines: each is one JSON object and a
        line feed. A request names a path without `/v1/`, and has the fields of its
        body or query in `body`:

            {"id":1,"route":"acquire","body":{"key":"report","ttl":"30s"}}

        Each request gets one response with its `id`, in any order:

            {"id":1,"status":200,"body":{"outcome":"ok","token":"1790000000000000001",...}}

        `id` is an unsigned integer, and should be the first field. After a line whose
        id it cannot read, the agent responds with `"id":null` and closes the connection.
        A line has at most 256 KiB. Past 16,384 open requests, more are refused with 429.
        A query's fields have the JSON types of their schemas.
        The route `withdraw` exists only on a stream. With the body `{"id":7}` it ends the
        long poll for `events` that has this id, which then gets 503.
      parameters:
        - {name: Connection, in: header, required: true, schema: {type: string, enum: [Upgrade]}}
        - {name: Upgrade, in: header, required: true, schema: {type: string, enum: [cachalot-json]}}
      responses:
        "101":
          description: The connection now carries lines.
        4XX: {$ref: "#/components/responses/Refused"}
  /v1/acquire:
    post:
      operationId: acquire
      tags: [locks]
      summary: Acquire a lock
      description: |
        Waits in the lock's queue for up to `wait`. Closing the connection
        withdraws a waiting request, after two seconds if it has an idempotency key.
        The outcome `timed-out` means that the cluster has queued the request behind
        another client. If the cluster has not answered when the wait ends, the agent
        waits for its answer as long as without a `wait`, and then responds with 503.
        After a long wait `valid_ms` may have passed already: call `check` or
        `renew` before using the lock.
      parameters:
        - name: Idempotency-Key
          in: header
          description: The same as the field `idempotency_key`.
          schema: {type: string, minLength: 1, maxLength: 256}
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AcquireRequest"}
      responses:
        "200":
          description: The lock was granted.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Grant"}
        "202":
          description: A `background` request was taken. A notice tells its outcome.
          content:
            application/json:
              schema:
                type: object
                required: [outcome]
                properties:
                  outcome: {type: string, enum: [queued]}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
  /v1/renew:
    post:
      operationId: renew
      tags: [locks]
      summary: Renew a lease
      description: Works at any agent if the lock is portable, and moves the lock to that agent.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RenewRequest"}
      responses:
        "200":
          description: The lease was renewed.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Lease"}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
  /v1/renew-many:
    post:
      operationId: renewMany
      tags: [locks]
      summary: Renew or check several leases
      description: |
        Each lock has its own outcome, as `renew` or `check` would answer it.
        Send keys of at most 16 KiB together, so that the request fits any encoding.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RenewManyRequest"}
      responses:
        "200":
          description: One result for each lock, in the order of the request.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LeaseResults"}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
  /v1/renew-shared:
    post:
      operationId: renewShared
      tags: [locks]
      summary: Renew a shared lease, and with it any number of locks
      description: |
        Renews an anchor, moves it here if necessary, and extends the locks that
        are attached to it. Section 8 of the client contract has the rules.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RenewSharedRequest"}
      responses:
        "200":
          description: The detachments have taken effect.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/SharedLease"}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
  /v1/notices:
    post:
      operationId: awaitNotices
      tags: [locks]
      summary: Wait for news of all locks of a client
      description: |
        A long poll. It covers the locks that were acquired or renewed at this agent
        with this `secret`, and the outcomes of `background` acquires. The agent keeps
        notices while no poll is open. A token alone identifies a lock.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/NoticesRequest"}
      responses:
        "200":
          description: The notices so far; none if the wait has ended.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Notices"}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
  /v1/cancel:
    post:
      operationId: cancel
      tags: [locks]
      summary: Give up an acquire whose outcome is not known
      description: |
        Withdraws the acquire, or releases its grant, at any agent. 409 `not-held`
        means that there was nothing to undo.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CancelRequest"}
      responses:
        "200":
          description: The acquire was undone.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Released"}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
  /v1/check:
    post:
      operationId: check
      tags: [locks]
      summary: Ask how long a lock remains valid
      description: |
        Answered by the agent alone, and does not extend the lease. An agent that
        does not have the lock answers 503: renew it there.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CheckRequest"}
      responses:
        "200":
          description: The lock is held.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Validity"}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
  /v1/release:
    post:
      operationId: release
      tags: [locks]
      summary: Release a lock
      description: Works at any agent if the lock is portable. Stop using the lock before sending this.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ReleaseRequest"}
      responses:
        "200":
          description: The lock was released.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Released"}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
  /v1/detach:
    post:
      operationId: detach
      tags: [locks]
      summary: Undo `release_on_disconnect`
      description: |
        The lock then lasts until its release or the end of its lease, even if this client dies.
        409 `not-held` unless the lock is bound to this connection: renew it here first.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CheckRequest"}
      responses:
        "200":
          description: The lock is no longer bound to the connection.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
  /v1/value:
    post:
      operationId: setValue
      tags: [locks]
      summary: Set the value of a held lock
      description: |
        Needs the mode `exclusive` or `protected-write`. An agent that does not
        have the lock answers 503: renew it there, then repeat the request.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SetValueRequest"}
      responses:
        "200":
          description: The value was set.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Done"}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
  /v1/verify:
    post:
      operationId: verify
      tags: [locks]
      summary: Ask the leader whether a token holds a lock
      description: Responds with 409 `not-held` if it does not.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/LockReference"}
      responses:
        "200":
          description: The token held the lock when the leader answered.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Verified"}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
  /v1/revoke:
    post:
      operationId: revoke
      tags: [locks]
      summary: Take a lock from its holder
      description: The lock is free when its holder releases it or its last validity ends, so within about a minute. It cannot be renewed.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RevokeRequest"}
      responses:
        "200":
          description: The holder must release the lock.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Revoked"}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
  /v1/lock:
    get:
      operationId: getLock
      tags: [queries]
      summary: Read one lock
      parameters:
        - $ref: "#/components/parameters/Key"
        - $ref: "#/components/parameters/KeyBase64"
        - name: events
          in: query
          description: Also return the lock's latest events.
          schema: {type: boolean}
      responses:
        "200":
          description: The lock at one instant. A free lock has no holders.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LockState"}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
  /v1/locks:
    get:
      operationId: listLocks
      tags: [queries]
      summary: List locks
      description: |
        Lists each lock once per holder, by key and then by token. A lock that has
        waiters, a value or a delay but no holder is listed without a token.
      parameters:
        - $ref: "#/components/parameters/Prefix"
        - $ref: "#/components/parameters/PrefixBase64"
        - name: after
          in: query
          description: The key of the last entry of the previous page.
          schema: {type: string, maxLength: 1024}
        - name: after_base64
          in: query
          schema: {$ref: "#/components/schemas/Base64"}
        - name: after_token
          in: query
          description: The token of that entry, if it has one.
          schema: {$ref: "#/components/schemas/Token"}
        - $ref: "#/components/parameters/Limit"
      responses:
        "200":
          description: One page of locks.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/LockPage"}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
  /v1/waiters:
    get:
      operationId: listWaiters
      tags: [queries]
      summary: List the waiters of a lock
      parameters:
        - $ref: "#/components/parameters/Key"
        - $ref: "#/components/parameters/KeyBase64"
        - name: skip
          in: query
          description: The number of waiters to omit at the head of the queue.
          schema: {type: integer, minimum: 0}
        - $ref: "#/components/parameters/Limit"
      responses:
        "200":
          description: One page of the queue, starting with the next to be served.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/WaiterPage"}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
  /v1/events:
    get:
      operationId: watchEvents
      tags: [queries]
      summary: Wait for events
      description: A long poll for the events of `key`, or of all keys with `prefix`. Send one of the two.
      parameters:
        - $ref: "#/components/parameters/Key"
        - $ref: "#/components/parameters/KeyBase64"
        - $ref: "#/components/parameters/Prefix"
        - $ref: "#/components/parameters/PrefixBase64"
        - name: cursor
          in: query
          description: Where to continue. Without it, the response has `missed` and the current cursor.
          schema: {$ref: "#/components/schemas/Cursor"}
        - name: wait
          in: query
          description: How long to wait for an event, such as `30s`, or a number of seconds. The default is zero.
          schema: {type: string}
      responses:
        "200":
          description: The events after the cursor; none if the wait has ended.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/EventPage"}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
  /v1/members:
    get:
      operationId: listMembers
      tags: [queries]
      summary: List the members of the cluster
      description: Omits members that have failed or left, unless they are still voters.
      responses:
        "200":
          description: The members, by name.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/MemberList"}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
  /v1/hello:
    get:
      operationId: hello
      tags: [queries]
      summary: Ask who the agent is, and whether it is ready
      description: Answered by the agent alone, and cheap enough to ask every second.
      responses:
        "200":
          description: The agent and its cluster.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Hello"}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
  /v1/status:
    get:
      operationId: getStatus
      tags: [queries]
      summary: Read the agent's status
      responses:
        "200":
          description: The fields of `cachalot status --json`.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Status"}
        4XX: {$ref: "#/components/responses/Refused"}
        5XX: {$ref: "#/components/responses/Unavailable"}
components:
  parameters:
    Key:
      name: key
      in: query
      description: The name of the lock. Required unless `key_base64` or `prefix` replaces it.
      schema: {$ref: "#/components/schemas/Key"}
    KeyBase64:
      name: key_base64
      in: query
      schema: {$ref: "#/components/schemas/Base64"}
    Prefix:
      name: prefix
      in: query
      description: Only keys that begin with it. The empty prefix matches all keys.
      schema: {type: string, maxLength: 1024}
    PrefixBase64:
      name: prefix_base64
      in: query
      schema: {$ref: "#/components/schemas/Base64"}
    Limit:
      name: limit
      in: query
      description: The size of the page. Zero or more than 1000 means 1000.
      schema: {type: integer, minimum: 0}
  responses:
    Refused:
      description: |
        The request had no effect.

        - 400 `invalid`: fix the request.
        - 403 `invalid`: the access rules deny it.
        - 404, 405, 408, 413, 431 `invalid`: wrong path or method; too slow or too large.
        - 409 `held`, `timed-out`, `not-held`, `deadlock`, `refused`.
        - 429 `busy`: a limit was reached; retry later.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
    Unavailable:
      description: |
        Retry, at this agent or another.

        - 503 `unavailable`, `leaving`, `withdrawn`: the request had no effect.
        - 504 `unknown`: the request may have taken effect, or may still do so.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
  schemas:
    Key:
      type: string
      description: The name of a lock, of at most 1024 bytes. Its escaped form in a response may be longer.
      minLength: 1
      example: report
    Token:
      type: string
      description: |
        A fencing token: an integer from 1 to 2^63 - 1 that rises with every
        grant. It exceeds 2^53, so do not convert it to a floating-point number.
      pattern: "^[0-9]+$"
      example: "1790000000000000001"
    Duration:
      description: A string with a unit, such as `30s`, `1500ms` or `1m30s`, or a number of seconds.
      oneOf:
        - {type: string}
        - {type: number, minimum: 0}
      example: 30s
    Base64:
      type: string
      format: byte
      description: The bytes of the field of the same name without `_base64`, which it overrides.
    Mode:
      type: string
      description: How a lock is held. The default is `exclusive`. Does not apply to semaphores.
      enum: [exclusive, protected-write, shared, concurrent-write, concurrent-read, "null"]
    Permits:
      type: integer
      description: The size of a semaphore. The request is granted only if at most this many permits are then taken. 0 is no semaphore.
      minimum: 0
      maximum: 65535
    Takes:
      type: integer
      description: How many of the permits the grant takes. The default is 1.
      minimum: 0
      maximum: 65535
    Cursor:
      type: string
      description: An opaque position among the cluster's events, valid at every agent.
    ValidMs:
      type: integer
      format: int64
      minimum: 0
      description: |
        For how many milliseconds the lock is certainly held, counted from a clock
        reading taken before the request was sent. Subtract 0.1% for clock drift.
        It can be much less than the ttl.
    ReleaseOnDisconnect:
      type: boolean
      description: |
        Binds the lock to this connection, so do not use it with a connection pool.
        The lock is released when the client is proven dead, or when the connection
        has closed and its last `valid_ms` has passed. Refused with `Connection: close`.
    Secret:
      type: string
      description: |
        A random string that one client sends with all its requests. Only a request
        with the same secret can release or move its locks.
      minLength: 16
      maxLength: 128
      example: 5f0c2a9e7b1d4c68
    FirstCaller:
      type: string
      description: With `secret`, the `caller` of the client's first `hello`. It lets a lock move between a socket and a certificate.
      maxLength: 128
    Portable:
      type: boolean
      description: Whether the lock outlives this agent and can be renewed at another.
    Ok:
      type: string
      enum: [ok]

    AcquireRequest:
      type: object
      additionalProperties: false
      required: [ttl]
      anyOf: [{required: [key]}, {required: [key_base64]}]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        key_base64: {$ref: "#/components/schemas/Base64"}
        ttl:
          description: The length of the lease, from 100ms to 24h.
          allOf: [{$ref: "#/components/schemas/Duration"}]
        wait:
          description: How long to wait in the queue. The default is zero, and the maximum a week.
          allOf: [{$ref: "#/components/schemas/Duration"}]
        owner: {type: string, maxLength: 64, description: A label that lists and events show.}
        owner_base64: {$ref: "#/components/schemas/Base64"}
        mode: {$ref: "#/components/schemas/Mode"}
        permits: {$ref: "#/components/schemas/Permits"}
        takes: {$ref: "#/components/schemas/Takes"}
        also:
          type: array
          description: More locks, granted together with `key` or not at all, under one token and one lease.
          maxItems: 15
          items: {$ref: "#/components/schemas/AdditionalLock"}
        holding:
          type: array
          description: The tokens of locks that the caller keeps while it waits, for deadlock detection.
          maxItems: 16
          items: {$ref: "#/components/schemas/Token"}
        delay:
          description: How long others must wait if the grant ends without a release. At most 1m.
          allOf: [{$ref: "#/components/schemas/Duration"}]
        idempotency_key:
          type: string
          description: |
            A random string, new for each acquisition and the same for its retries
            at any agent. A retry replaces the waiting request or gets its grant.
          minLength: 1
          maxLength: 256
        release_on_disconnect: {$ref: "#/components/schemas/ReleaseOnDisconnect"}
        background:
          type: boolean
          description: |
            Answer 202 at once, and tell the outcome in a notice. Fetch a grant within five
            seconds by repeating the request without this field. Needs `secret` and `idempotency_key`.
        secret: {$ref: "#/components/schemas/Secret"}
        first_caller: {$ref: "#/components/schemas/FirstCaller"}
    CancelRequest:
      type: object
      additionalProperties: false
      required: [idempotency_key]
      anyOf: [{required: [key]}, {required: [key_base64]}]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        key_base64: {$ref: "#/components/schemas/Base64"}
        mode: {$ref: "#/components/schemas/Mode"}
        permits: {$ref: "#/components/schemas/Permits"}
        takes: {$ref: "#/components/schemas/Takes"}
        also: {type: array, maxItems: 15, items: {$ref: "#/components/schemas/AdditionalLock"}}
        idempotency_key: {type: string, minLength: 1, maxLength: 256, description: "That of the acquire, as are the other fields."}
        secret: {$ref: "#/components/schemas/Secret"}
        first_caller: {$ref: "#/components/schemas/FirstCaller"}
    RenewManyRequest:
      type: object
      additionalProperties: false
      required: [locks]
      properties:
        locks: {type: array, minItems: 1, maxItems: 256, items: {$ref: "#/components/schemas/LeaseToRenew"}}
        release_on_disconnect: {$ref: "#/components/schemas/ReleaseOnDisconnect"}
        secret: {$ref: "#/components/schemas/Secret"}
        first_caller: {$ref: "#/components/schemas/FirstCaller"}
    RenewSharedRequest:
      type: object
      additionalProperties: false
      required: [token, secret, number]
      anyOf: [{required: [key]}, {required: [key_base64]}]
      properties:
        key: {type: string, description: "The key of the anchor: `cachalot lease NAME SCOPE`.", example: "cachalot lease 7f3a jobs/"}
        key_base64: {$ref: "#/components/schemas/Base64"}
        token: {$ref: "#/components/schemas/Token"}
        secret: {$ref: "#/components/schemas/Secret"}
        first_caller: {$ref: "#/components/schemas/FirstCaller"}
        ttl:
          description: The lease from now. The default is the anchor's ttl.
          allOf: [{$ref: "#/components/schemas/Duration"}]
        release_on_disconnect: {$ref: "#/components/schemas/ReleaseOnDisconnect"}
        number: {type: integer, format: int64, minimum: 1, description: "Rises with each renewal of this anchor, and is below 2^48."}
        attach: {type: array, maxItems: 512, items: {$ref: "#/components/schemas/Token"}}
        detach: {type: array, maxItems: 1024, items: {$ref: "#/components/schemas/Token"}}
        partial: {type: boolean, description: "More detachments follow, so nothing is attached or extended."}
    LeaseToRenew:
      type: object
      additionalProperties: false
      required: [token]
      anyOf: [{required: [key]}, {required: [key_base64]}]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        key_base64: {$ref: "#/components/schemas/Base64"}
        token: {$ref: "#/components/schemas/Token"}
        ttl:
          description: The lease from now. Without it, the lock is only checked.
          allOf: [{$ref: "#/components/schemas/Duration"}]
    NoticesRequest:
      type: object
      additionalProperties: false
      required: [secret]
      properties:
        secret: {$ref: "#/components/schemas/Secret"}
        first_caller: {$ref: "#/components/schemas/FirstCaller"}
        wait:
          description: How long to wait for a notice. The default is zero.
          allOf: [{$ref: "#/components/schemas/Duration"}]
    AdditionalLock:
      type: object
      additionalProperties: false
      anyOf: [{required: [key]}, {required: [key_base64]}]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        key_base64: {$ref: "#/components/schemas/Base64"}
        mode: {$ref: "#/components/schemas/Mode"}
        permits: {$ref: "#/components/schemas/Permits"}
        takes: {$ref: "#/components/schemas/Takes"}
    RenewRequest:
      type: object
      additionalProperties: false
      required: [token]
      anyOf: [{required: [key]}, {required: [key_base64]}]
      properties:
        secret: {$ref: "#/components/schemas/Secret"}
        first_caller: {$ref: "#/components/schemas/FirstCaller"}
        key: {$ref: "#/components/schemas/Key"}
        key_base64: {$ref: "#/components/schemas/Base64"}
        token: {$ref: "#/components/schemas/Token"}
        ttl:
          description: The lease from now, from 100ms to 24h; never shortens it. The default is the grant's ttl.
          allOf: [{$ref: "#/components/schemas/Duration"}]
        release_on_disconnect: {$ref: "#/components/schemas/ReleaseOnDisconnect"}
        new_secret:
          description: Replaces the lock's `secret`, in one operation of the cluster.
          allOf: [{$ref: "#/components/schemas/Secret"}]
    CheckRequest:
      type: object
      additionalProperties: false
      required: [token]
      anyOf: [{required: [key]}, {required: [key_base64]}]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        key_base64: {$ref: "#/components/schemas/Base64"}
        token: {$ref: "#/components/schemas/Token"}
        secret: {$ref: "#/components/schemas/Secret"}
        first_caller: {$ref: "#/components/schemas/FirstCaller"}
    LockReference:
      type: object
      additionalProperties: false
      required: [token]
      anyOf: [{required: [key]}, {required: [key_base64]}]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        key_base64: {$ref: "#/components/schemas/Base64"}
        token: {$ref: "#/components/schemas/Token"}
    ReleaseRequest:
      type: object
      additionalProperties: false
      required: [token]
      anyOf: [{required: [key]}, {required: [key_base64]}]
      properties:
        secret: {$ref: "#/components/schemas/Secret"}
        first_caller: {$ref: "#/components/schemas/FirstCaller"}
        key: {$ref: "#/components/schemas/Key"}
        key_base64: {$ref: "#/components/schemas/Base64"}
        token: {$ref: "#/components/schemas/Token"}
        heir:
          type: string
          description: Hand the lock to the first waiter whose member or owner has this name.
          maxLength: 64
        heir_base64: {$ref: "#/components/schemas/Base64"}
        lost:
          type: boolean
          description: The holder lost the lock instead of finishing its work, so the grant's `delay` applies.
    SetValueRequest:
      type: object
      additionalProperties: false
      required: [token]
      anyOf: [{required: [key, value]}, {required: [key, value_base64]}, {required: [key_base64, value]}, {required: [key_base64, value_base64]}]
      properties:
        secret: {$ref: "#/components/schemas/Secret"}
        first_caller: {$ref: "#/components/schemas/FirstCaller"}
        number:
          type: integer
          format: int64
          minimum: 0
          maximum: 9007199254740991
          description: |
            Rises with each write of this client, and is the same for its retries. A write
            never replaces one with a higher number. Only if the grant has `orders_writes`.
        key: {$ref: "#/components/schemas/Key"}
        key_base64: {$ref: "#/components/schemas/Base64"}
        token: {$ref: "#/components/schemas/Token"}
        value: {type: string, maxLength: 4096, description: The empty string clears the value.}
        value_base64: {$ref: "#/components/schemas/Base64"}
        stays: {type: boolean, description: "Keep this value and later ones when the lock has no holders or waiters, until an empty one is written."}
    RevokeRequest:
      type: object
      additionalProperties: false
      anyOf: [{required: [key, reason]}, {required: [key, reason_base64]}, {required: [key_base64, reason]}, {required: [key_base64, reason_base64]}]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        key_base64: {$ref: "#/components/schemas/Base64"}
        token:
          description: Revoke only this grant. The default is all holders.
          allOf: [{$ref: "#/components/schemas/Token"}]
        reason: {type: string, minLength: 1, maxLength: 256, description: Shown to the holder.}
        reason_base64: {$ref: "#/components/schemas/Base64"}

    Grant:
      type: object
      required: [outcome, key, token, valid_ms, portable]
      properties:
        outcome: {$ref: "#/components/schemas/Ok"}
        key: {$ref: "#/components/schemas/Key"}
        key_base64: {$ref: "#/components/schemas/Base64"}
        token: {$ref: "#/components/schemas/Token"}
        valid_ms: {$ref: "#/components/schemas/ValidMs"}
        must_release: {$ref: "#/components/schemas/MustRelease"}
        portable: {$ref: "#/components/schemas/Portable"}
        orders_writes: {type: boolean, description: The cluster orders writes by their `number`.}
        values:
          type: array
          description: The values of `key` and of the locks in `also`, in order. Absent if none has a value.
          items: {type: string}
        values_base64:
          type: array
          description: All of `values` in base64, if any of them is not UTF-8.
          items: {$ref: "#/components/schemas/Base64"}
    Lease:
      type: object
      required: [outcome, key, token, valid_ms, portable]
      properties:
        outcome: {$ref: "#/components/schemas/Ok"}
        key: {$ref: "#/components/schemas/Key"}
        key_base64: {$ref: "#/components/schemas/Base64"}
        token: {$ref: "#/components/schemas/Token"}
        valid_ms: {$ref: "#/components/schemas/ValidMs"}
        must_release: {$ref: "#/components/schemas/MustRelease"}
        portable: {$ref: "#/components/schemas/Portable"}
    Validity:
      type: object
      required: [outcome, valid_ms]
      properties:
        outcome: {$ref: "#/components/schemas/Ok"}
        valid_ms: {$ref: "#/components/schemas/ValidMs"}
        must_release: {$ref: "#/components/schemas/MustRelease"}
    LeaseResults:
      type: object
      required: [outcome, locks]
      properties:
        outcome: {$ref: "#/components/schemas/Ok"}
        locks: {type: array, items: {$ref: "#/components/schemas/LeaseReport"}}
    SharedLease:
      type: object
      required: [outcome, valid_ms, missing]
      properties:
        outcome: {$ref: "#/components/schemas/Ok"}
        valid_ms:
          description: Holds for the anchor, and for each attached lock that is not missing. Zero if nothing was attached or extended.
          allOf: [{$ref: "#/components/schemas/ValidMs"}]
        must_release: {$ref: "#/components/schemas/MustRelease"}
        missing:
          description: The locks that are not attached. Each has `must_release`, or else must be renewed alone.
          type: array
          items: {$ref: "#/components/schemas/LeaseReport"}
    Notices:
      type: object
      required: [outcome, notices]
      properties:
        outcome: {$ref: "#/components/schemas/Ok"}
        notices: {type: array, items: {$ref: "#/components/schemas/LeaseReport"}}
    LeaseReport:
      type: object
      required: [outcome]
      properties:
        outcome:
          type: string
          description: |
            `ok` or an outcome of `Error`. In a notice with a token, `ok` comes with
            `must_release`, `not-held` means that the lock has ended, and `unavailable`
            that it must be renewed. In a notice with `idempotency_key`, it is the
            outcome of that acquire.
        key: {$ref: "#/components/schemas/Key"}
        key_base64: {$ref: "#/components/schemas/Base64"}
        token: {$ref: "#/components/schemas/Token"}
        idempotency_key: {type: string}
        text: {type: string}
        text_base64: {$ref: "#/components/schemas/Base64"}
        valid_ms: {$ref: "#/components/schemas/ValidMs"}
        must_release: {$ref: "#/components/schemas/MustRelease"}
    MustRelease:
      description: The lock is still held for `valid_ms`, but its holder must stop renewing, finish and release it.
      type: object
      required: [reason, text]
      properties:
        reason: {type: string, description: "Such as `revoked`, `left` or `kicked`."}
        text: {type: string}
        text_base64: {$ref: "#/components/schemas/Base64"}
    Released:
      type: object
      required: [outcome]
      properties:
        outcome: {$ref: "#/components/schemas/Ok"}
        token:
          description: The token of the waiter that `heir` named, if it got the lock.
          allOf: [{$ref: "#/components/schemas/Token"}]
    Done:
      type: object
      required: [outcome]
      properties:
        outcome: {$ref: "#/components/schemas/Ok"}
    Verified:
      type: object
      required: [outcome, key, token]
      properties:
        outcome: {$ref: "#/components/schemas/Ok"}
        key: {$ref: "#/components/schemas/Key"}
        key_base64: {$ref: "#/components/schemas/Base64"}
        token: {$ref: "#/components/schemas/Token"}
    Revoked:
      type: object
      required: [outcome, key, token, holder, holder_id, owner, remaining_ms]
      properties:
        outcome: {$ref: "#/components/schemas/Ok"}
        key: {$ref: "#/components/schemas/Key"}
        key_base64: {$ref: "#/components/schemas/Base64"}
        token: {$ref: "#/components/schemas/Token"}
        holder: {type: string, description: The name of the holder's member.}
        holder_base64: {$ref: "#/components/schemas/Base64"}
        holder_id: {type: string}
        owner: {type: string}
        owner_base64: {$ref: "#/components/schemas/Base64"}
        remaining_ms: {type: integer, format: int64, description: What is left of the lease.}
    LockState:
      type: object
      required: [outcome, locks, waiters, more, cursor]
      properties:
        outcome: {$ref: "#/components/schemas/Ok"}
        locks: {type: array, items: {$ref: "#/components/schemas/Lock"}}
        waiters: {type: array, items: {$ref: "#/components/schemas/Waiter"}}
        more: {type: boolean, description: There are more holders or waiters than these.}
        value: {type: string}
        value_base64: {$ref: "#/components/schemas/Base64"}
        value_stays: {type: boolean}
        delay_ms: {type: integer, format: int64, description: What is left of the delay after a loss.}
        cursor: {$ref: "#/components/schemas/Cursor"}
        events: {type: array, items: {$ref: "#/components/schemas/Event"}}
    LockPage:
      type: object
      required: [outcome, locks, more]
      properties:
        outcome: {$ref: "#/components/schemas/Ok"}
        locks: {type: array, items: {$ref: "#/components/schemas/Lock"}}
        more: {type: boolean}
    WaiterPage:
      type: object
      required: [outcome, waiters, more]
      properties:
        outcome: {$ref: "#/components/schemas/Ok"}
        waiters: {type: array, items: {$ref: "#/components/schemas/Waiter"}}
        more: {type: boolean}
    EventPage:
      type: object
      required: [outcome, events, cursor, missed]
      properties:
        outcome: {$ref: "#/components/schemas/Ok"}
        events: {type: array, items: {$ref: "#/components/schemas/Event"}}
        cursor: {$ref: "#/components/schemas/Cursor"}
        missed:
          type: boolean
          description: Events before `cursor` are missing. Read the locks again, then continue from `cursor`.
    MemberList:
      type: object
      required: [outcome, members]
      properties:
        outcome: {$ref: "#/components/schemas/Ok"}
        members: {type: array, items: {$ref: "#/components/schemas/Member"}}
    Hello:
      type: object
      required: [outcome, name, id, cluster, cluster_name, ready, caller]
      properties:
        outcome: {$ref: "#/components/schemas/Ok"}
        name: {type: string, description: The name of the agent's member.}
        name_base64: {$ref: "#/components/schemas/Base64"}
        id: {type: string, description: The id of that member.}
        cluster: {type: string, description: The cluster's id; empty before the agent has joined.}
        cluster_name: {type: string}
        cluster_name_base64: {$ref: "#/components/schemas/Base64"}
        ready: {type: boolean, description: "The agent has a leader and a session, and is not leaving."}
        caller: {type: string, description: "The name under which the agent knows this client, for `first_caller`."}
        caller_base64: {$ref: "#/components/schemas/Base64"}
        scopes: {type: array, items: {type: string}, description: "The key prefixes for which this client may have a shared lease."}
        text: {type: string, description: Why the cluster has no quorum.}
        text_base64: {$ref: "#/components/schemas/Base64"}
    Status:
      description: Only the main fields are listed.
      additionalProperties: true
      type: object
      required: [outcome, name, id, address, cluster, joined, has_leader, has_session, role, leader, locks, problems]
      properties:
        outcome: {$ref: "#/components/schemas/Ok"}
        name: {type: string}
        id: {type: string}
        address: {type: string}
        cluster: {type: string, description: The cluster's id; empty before the agent has joined.}
        joined: {type: boolean}
        has_leader: {type: boolean}
        has_session: {type: boolean}
        role: {$ref: "#/components/schemas/Role"}
        leader: {type: string, description: The leader's id; empty if there is none.}
        locks: {type: integer, format: int64}
        problems: {type: array, items: {type: string}}
    Error:
      type: object
      required: [outcome, effect, text]
      properties:
        outcome:
          type: string
          enum: [held, timed-out, not-held, withdrawn, invalid, busy, unavailable, leaving, unknown, refused, deadlock]
        effect:
          type: string
          description: "`refused`: nothing changed. `unknown`: the request may have taken effect."
          enum: [refused, unknown]
        text: {type: string, description: What failed. The wording may change.}
        text_base64: {$ref: "#/components/schemas/Base64"}
        holder: {$ref: "#/components/schemas/Holder"}

    Holder:
      description: The holder that stood in the way.
      type: object
      required: [token, name, id, owner, remaining_ms, lease_remaining_ms, session_remaining_ms]
      properties:
        token: {$ref: "#/components/schemas/Token"}
        name: {type: string, description: The name of the holder's member.}
        name_base64: {$ref: "#/components/schemas/Base64"}
        id: {type: string}
        owner: {type: string}
        owner_base64: {$ref: "#/components/schemas/Base64"}
        remaining_ms: {type: integer, format: int64, description: The lesser of the next two.}
        lease_remaining_ms: {type: integer, format: int64}
        session_remaining_ms: {type: integer, format: int64}
    Lock:
      description: A lock and one of its holders. Without a holder, the fields from `token` on are absent.
      type: object
      required: [key, waiters]
      properties:
        key: {$ref: "#/components/schemas/Key"}
        key_base64: {$ref: "#/components/schemas/Base64"}
        waiters: {type: integer}
        value_stays: {type: boolean, description: Present if the lock has a value.}
        delay_ms: {type: integer, format: int64, description: What is left of the delay after a loss.}
        token: {$ref: "#/components/schemas/Token"}
        holder: {type: string, description: The name of the holder's member.}
        holder_base64: {$ref: "#/components/schemas/Base64"}
        holder_id: {type: string}
        owner: {type: string}
        owner_base64: {$ref: "#/components/schemas/Base64"}
        client: {type: string, description: The process or certificate that acquired the lock.}
        client_base64: {$ref: "#/components/schemas/Base64"}
        held_ms: {type: integer, format: int64}
        remaining_ms: {type: integer, format: int64, description: The lesser of the next two.}
        lease_remaining_ms: {type: integer, format: int64}
        session_remaining_ms: {type: integer, format: int64}
        mode: {$ref: "#/components/schemas/Mode"}
        permits: {$ref: "#/components/schemas/Permits"}
        takes: {$ref: "#/components/schemas/Takes"}
        cached: {type: boolean}
        revoked: {type: string, description: The reason for a revocation.}
        revoked_base64: {$ref: "#/components/schemas/Base64"}
        waits_for: {type: string, description: A key for which the holder waits.}
        waits_for_base64: {$ref: "#/components/schemas/Base64"}
    Waiter:
      type: object
      required: [waiter, node, owner]
      properties:
        waiter: {type: string, description: The name of the waiter's member.}
        waiter_base64: {$ref: "#/components/schemas/Base64"}
        node: {type: string, description: The id of that member.}
        owner: {type: string}
        owner_base64: {$ref: "#/components/schemas/Base64"}
        client: {type: string}
        client_base64: {$ref: "#/components/schemas/Base64"}
        waited_ms: {type: integer, format: int64}
        mode: {$ref: "#/components/schemas/Mode"}
        permits: {$ref: "#/components/schemas/Permits"}
        takes: {$ref: "#/components/schemas/Takes"}
        waits_for: {type: string, description: Another key of the same request that is not free.}
        waits_for_base64: {$ref: "#/components/schemas/Base64"}
    Event:
      type: object
      required: [event, key, member, owner, age_ms]
      properties:
        event:
          type: string
          enum: [granted, wanted, gave-up, delay-ended, revoked, value-set, released, lost, expired, session-ended]
        key: {$ref: "#/components/schemas/Key"}
        key_base64: {$ref: "#/components/schemas/Base64"}
        token: {$ref: "#/components/schemas/Token"}
        member: {type: string}
        member_base64: {$ref: "#/components/schemas/Base64"}
        owner: {type: string}
        owner_base64: {$ref: "#/components/schemas/Base64"}
        mode: {$ref: "#/components/schemas/Mode"}
        permits: {$ref: "#/components/schemas/Permits"}
        takes: {$ref: "#/components/schemas/Takes"}
        value: {type: string, description: Only with `value-set`.}
        value_base64: {$ref: "#/components/schemas/Base64"}
        reason: {type: string, description: Only with `revoked`.}
        reason_base64: {$ref: "#/components/schemas/Base64"}
        age_ms: {type: integer, format: int64}
    Member:
      type: object
      required: [name, id, address, state, role]
      properties:
        name: {type: string}
        name_base64: {$ref: "#/components/schemas/Base64"}
        id: {type: string}
        address: {type: string}
        state: {type: string, enum: [alive, suspect, failed, left]}
        role: {$ref: "#/components/schemas/Role"}
        zone: {type: string, description: Empty if the member names no zone.}
        zone_base64: {$ref: "#/components/schemas/Base64"}
        release: {type: string, description: Empty if it is not known.}
    Role:
      type: string
      enum: [member, learner, voter, leader]

#!/bin/bash
# services_test.sh MODULE [ARGUMENT...]: runs it with Debian's Python, which has gunicorn and uvicorn.
exec /usr/bin/python3 -B -m "$@"

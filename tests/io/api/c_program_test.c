/* The header in plain C, and the program at its top. */

#include <stdio.h>

#include "io/api/cachalot.h"

int main(void) {
  const char* seeds[] = {"127.0.0.1:0"};
  cachalot_member_options options = {.size = sizeof(options)};
  options.bind = "127.0.0.1:0";
  options.seeds = seeds;
  options.seed_count = 1;
  options.bootstrap = 1;
  cachalot_member* member = NULL;
  cachalot_lock* lock = NULL;
  if (cachalot_member_create(&options, &member) != CACHALOT_OK ||
      cachalot_lock_acquire(member, "key", NULL, &lock) != CACHALOT_OK) {
    fprintf(stderr, "%s\n", cachalot_error());
    return 1;
  }
  printf("%s holds key under token %llu\n", cachalot_version(),
         (unsigned long long)cachalot_lock_token(lock));
  cachalot_lock_destroy(lock);
  cachalot_member_destroy(member);
  return 0;
}

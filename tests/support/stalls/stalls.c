// Makes rare orders of threads common: now and then a thread stands still, as on a host that takes a processor away.
// It does so where orders are decided (after waking another thread, after being woken, after sending) and anywhere in running code.
// Loaded into every process below tests/support/stalls/run; only our programs and test hosts are stalled.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <math.h>
#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

#define NEXT(name) ({ static __typeof__(name) *found; found ? found : (found = dlsym(RTLD_NEXT, #name)); })
#define OF_THREAD static __thread __attribute__((tls_model("initial-exec")))

static double one_in = INFINITY, max_ms;
OF_THREAD uint64_t seed;
OF_THREAD int is_due; // the stall waits until the thread has given up the lock of its condition

static double chance(void)
{
    if (!seed) {
        struct timespec now;
        clock_gettime(CLOCK_MONOTONIC, &now);
        seed = (now.tv_nsec ^ (uintptr_t)&seed) * 0x9e3779b97f4a7c15u | 1;
    }
    seed ^= seed << 13, seed ^= seed >> 7, seed ^= seed << 17;
    return (seed >> 11) * 0x1p-53;
}

static void maybe_stall(void)
{
    if (chance() * one_in >= 1) return;
    int before = errno;
    long nanoseconds = 1e5 * pow(max_ms * 10, chance()); // from 0.1 ms; short ones are more common
    struct timespec left = {nanoseconds / 1000000000, nanoseconds % 1000000000};
    while (nanosleep(&left, &left) && errno == EINTR) {}
    errno = before;
}

int pthread_cond_signal(pthread_cond_t *c) { is_due = 1; return NEXT(pthread_cond_signal)(c); }
int pthread_cond_wait(pthread_cond_t *c, pthread_mutex_t *m) { is_due = 1; return NEXT(pthread_cond_wait)(c, m); }
int pthread_cond_timedwait(pthread_cond_t *c, pthread_mutex_t *m, const struct timespec *t) { is_due = 1; return NEXT(pthread_cond_timedwait)(c, m, t); }

int pthread_mutex_unlock(pthread_mutex_t *m)
{
    int result = NEXT(pthread_mutex_unlock)(m);
    if (is_due) is_due = 0, maybe_stall();
    return result;
}

ssize_t send(int to, const void *bytes, size_t count, int flags) { ssize_t sent = NEXT(send)(to, bytes, count, flags); maybe_stall(); return sent; }
ssize_t sendmsg(int to, const struct msghdr *message, int flags) { ssize_t sent = NEXT(sendmsg)(to, message, flags); maybe_stall(); return sent; }

static void on_tick(int signal) { maybe_stall(); }

__attribute__((constructor)) static void start(int count, char **arguments)
{
    int is_ours = !strncmp(program_invocation_short_name, "goqueue", 7);
    for (int i = 1; i < count; i++) is_ours |= strstr(arguments[i], "/testhost.dll") != NULL;
    if (!is_ours || !getenv("STALL_ONE_IN") || !getenv("STALL_MAX_MS")) return;

    one_in = atof(getenv("STALL_ONE_IN")), max_ms = atof(getenv("STALL_MAX_MS"));
    timer_t timer; // unlike setitimer, it ends at exec
    sigaction(SIGPROF, &(struct sigaction){.sa_handler = on_tick, .sa_flags = SA_RESTART}, NULL);
    timer_create(CLOCK_PROCESS_CPUTIME_ID, &(struct sigevent){.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGPROF}, &timer);
    timer_settime(timer, 0, &(struct itimerspec){{0, 4000000}, {0, 4000000}}, NULL);
}

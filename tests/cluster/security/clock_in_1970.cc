// For LD_PRELOAD: the wall clock shows the time since the machine's boot, as on a machine without a clock battery.
#include <dlfcn.h>

#include <ctime>

extern "C" int clock_gettime(clockid_t clock_id, timespec* tp) {
    static const auto real = reinterpret_cast<decltype(&clock_gettime)>(::dlsym(RTLD_NEXT, "clock_gettime"));
    return real(clock_id == CLOCK_REALTIME ? CLOCK_BOOTTIME : clock_id, tp);
}

extern "C" std::time_t time(std::time_t* timer) {
    timespec now{};
    clock_gettime(CLOCK_REALTIME, &now);
    if (timer != nullptr) *timer = now.tv_sec;
    return now.tv_sec;
}
